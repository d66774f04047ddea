#include "control/keeper/server_channel.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

#include <sys/socket.h>

namespace wirebird::agent {

ssize_t receive_with_descriptor(int socket, std::span<char> bytes, int flags,
                                owned_descriptor& received) noexcept {
  iovec piece{bytes.data(), bytes.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> ancillary{};
  msghdr message{nullptr, 0, &piece, 1, ancillary.data(), ancillary.size(), 0};
  const ssize_t size = recvmsg(socket, &message, flags | MSG_CMSG_CLOEXEC);
  if (const cmsghdr* const rights = size > 0 ? CMSG_FIRSTHDR(&message) : nullptr) {
    int number = -1;
    std::memcpy(&number, CMSG_DATA(rights), sizeof number);
    received.reset(number);
  }
  return size;
}

std::optional<waiting_commands> receive_commands() {
  waiting_commands all;
  for (;;) {
    std::array<char, 2> bytes{};
    owned_descriptor file;
    const ssize_t size = receive_with_descriptor(keeper_socket, bytes, MSG_DONTWAIT, file);
    if (size < 0 && errno == EAGAIN) return all;
    if (size <= 0) return std::nullopt;
    const keeper_command type{bytes[0]};
    all.types.insert(type);
    if (size > 1) {
      all.query = type;
      all.query_id = bytes[1];
    }
    if (type == keeper_command::group_commit)
      all.worker = std::move(file);
    else if (file)
      (type == keeper_command::configure ? all.setup : all.candidate) = std::move(file);
  }
}

void send_report(keeper_report type, std::string_view text) {
  const std::string packet = static_cast<char>(type) + std::string(text);
  send(keeper_socket, packet.data(), std::min(packet.size(), keeper_packet_bytes_max),
       MSG_NOSIGNAL);
}

}  // namespace wirebird::agent
