#pragma once

#include "control/daemon/services/settings.hh"

#include <cstddef>

namespace wirebird::control {

/// The services process: catalogue and gateway on one loop, in a sandbox. It ends with control.
/// `socket`: to control, for the packets below.
[[noreturn]] void run_services(int socket, const services_settings&);

/// First letters of packets. Control also passes on wirebird's descriptors, with their letters.
namespace services_packet {

inline constexpr char reloaded = 'R';        ///< from control: the configuration was read again
inline constexpr char wants_client = 'C';    ///< to control: a connection to the broker is needed
inline constexpr char wants_listener = 'L';  ///< the same for the gateway's listening socket
inline constexpr char report_piece = 'P';  ///< to control: text of a services_report; more follows
inline constexpr char report_end = 'E';    ///< the same with its last piece

inline constexpr std::size_t bytes_max = 32 * 1024;

}  // namespace services_packet

}  // namespace wirebird::control
