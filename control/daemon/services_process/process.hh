#pragma once

#include "control/daemon/services/settings.hh"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::control {

/// The services process: catalogue and gateway on one loop, in a sandbox. It ends with control.
/// `socket`: to control, for the packets below.
[[noreturn]] void run_services(int socket, const services_settings&);

/// First letters of packets. Control also passes on wirebird's descriptors, with their letters.
namespace services_packet {

inline constexpr char reloaded = 'R';        ///< from control: the configuration was read again
inline constexpr char accounts = 'A';        ///< from control: the text of a watched_accounts
inline constexpr char wants_account = 'W';   ///< to control: as connect_catalogue, in digits
inline constexpr char wants_client = 'C';    ///< to control: a connection to the broker is needed
inline constexpr char wants_listener = 'L';  ///< the same for the gateway's listening socket
inline constexpr char report_piece = 'P';  ///< to control: text of a services_report; more follows
inline constexpr char report_end = 'E';    ///< the same with its last piece

inline constexpr std::size_t bytes_max = 32 * 1024;

[[nodiscard]] inline std::uint32_t account_in(std::string_view digits) noexcept {
  std::uint32_t id = UINT32_MAX;
  std::from_chars(digits.data(), digits.data() + digits.size(), id);
  return id;
}

}  // namespace services_packet

}  // namespace wirebird::control
