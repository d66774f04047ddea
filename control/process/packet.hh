#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace wirebird::control {

/// One packet of a seqpacket socket.
struct received_packet {
  ssize_t size = -1;               ///< as recvmsg(2) returns it; if it is negative, errno is set
  std::vector<int> descriptors{};  ///< passed with the packet; the receiver owns them
};

/// Receives the next packet of a unix socket, with at most 8 descriptors. Never waits.
[[nodiscard]] received_packet receive_packet(int socket, std::span<char> into);
/// Sends one packet, with a copy of `descriptor` unless that is -1. Never waits.
/// returns: whether it was sent.
[[nodiscard]] bool send_packet(int socket, std::string_view packet, int descriptor = -1);

}  // namespace wirebird::control
