#pragma once

#include "control/registry/types.hh"

namespace wirebird::control {

/// The work of the child process: a thread for each name and two for each registry. What they find
/// goes to `socket` as packets: `F` and lines of `host:port name`, or `L` and a line for the log.
/// Packets from there are orders of one letter. Ends when wirebird or control has ended.
[[noreturn]] void search(int socket, const discovery_settings&);

inline constexpr char announce_order = 'A';  ///< repeated as long as the server is healthy
inline constexpr char withdraw_order = 'W';
inline constexpr char end_order = 'E';  ///< withdraw, and answer with `withdrawn_packet`
/// First letters of packets to control.
inline constexpr char found_packet = 'F';
inline constexpr char log_packet = 'L';
inline constexpr char withdrawn_packet = 'W';
/// The name of a source, a line feed, and how many servers it lists.
inline constexpr char count_packet = 'C';
/// The name of a source, a line feed, and its error, which is empty when it answers again.
inline constexpr char error_packet = 'E';
inline constexpr std::size_t search_packet_max = 96 * 1024;

}  // namespace wirebird::control
