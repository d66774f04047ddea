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
    char type = 0;
    iovec piece{&type, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> ancillary{};
    msghdr message{nullptr, 0, &piece, 1, ancillary.data(), ancillary.size(), 0};
    const ssize_t size = recvmsg(keeper_socket, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size < 0 && errno == EAGAIN) return all;
    if (size <= 0) return std::nullopt;
    all.types.insert(static_cast<keeper_command>(type));
    if (const cmsghdr* const rights = CMSG_FIRSTHDR(&message)) {
      int number = -1;
      std::memcpy(&number, CMSG_DATA(rights), sizeof number);
      (keeper_command{type} == keeper_command::check ? all.candidate : all.setup).reset(number);
    }
  }
}

void send_report(keeper_report type, std::string_view text) {
  const std::string packet = static_cast<char>(type) + std::string(text);
  send(keeper_socket, packet.data(), std::min(packet.size(), keeper_packet_bytes_max),
       MSG_NOSIGNAL);
}

}  // namespace wirebird::agent
