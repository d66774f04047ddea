#include "control/keeper/server_channel.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include <sys/socket.h>

namespace wirebird::agent {

std::optional<waiting_commands> receive_commands() {
  waiting_commands all;
  for (;;) {
    std::array<char, 2> bytes{};
    iovec piece{bytes.data(), bytes.size()};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> ancillary{};
    msghdr message{nullptr, 0, &piece, 1, ancillary.data(), ancillary.size(), 0};
    const ssize_t size = recvmsg(keeper_socket, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size < 0 && errno == EAGAIN) return all;
    if (size <= 0) return std::nullopt;
    const keeper_command type{bytes[0]};
    all.types.insert(type);
    if (size > 1) {
      all.query = type;
      all.query_id = bytes[1];
    }
    if (const cmsghdr* const rights = CMSG_FIRSTHDR(&message)) {
      int number = -1;
      std::memcpy(&number, CMSG_DATA(rights), sizeof number);
      (type == keeper_command::configure ? all.setup : all.candidate).reset(number);
    }
  }
}

void send_report(keeper_report type, std::string_view text) {
  const std::string packet = static_cast<char>(type) + std::string(text);
  send(keeper_socket, packet.data(), std::min(packet.size(), keeper_packet_bytes_max),
       MSG_NOSIGNAL);
}

}  // namespace wirebird::agent
