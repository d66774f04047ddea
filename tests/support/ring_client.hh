#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "protocol/shm/mapping.hh"

#include <array>
#include <cstring>
#include <string>
#include <string_view>

#include <sys/socket.h>
#include <sys/un.h>

namespace wirebird::support {

[[nodiscard]] inline sockaddr_un unix_address(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

/// The client's end of a pair of rings, without the NATS protocol. It never waits for bytes.
struct ring_client {
  explicit ring_client(const std::string& path)
      : socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const sockaddr_un to = unix_address(path);
    has_ended = ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0;
    const std::string_view request = protocol::shm::request_line;
    ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL);
  }

  /// Takes the greeting, the rings, wake-ups and the end from the socket.
  void read_socket() {
    while (!has_ended) {
      std::array<char, 4096> text{};
      alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> rights{};
      iovec piece{text.data(), text.size()};
      msghdr header{nullptr, 0, &piece, 1, rights.data(), rights.size(), 0};
      const ssize_t count = ::recvmsg(socket.get(), &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
      if (count < 0 && errno == EAGAIN) return;
      has_ended = count <= 0;
      if (has_ended) return;
      (has_rings ? wake_ups : greeting).append(text.data(), static_cast<std::size_t>(count));
      if (header.msg_controllen == 0) continue;
      int passed = -1;
      std::memcpy(&passed, rights.data() + CMSG_LEN(0), sizeof passed);
      has_ended = memory.map(owned_descriptor(passed).get()) != 0;
      if (has_ended) return;
      has_rings = true;
      greeting.resize(greeting.size() - protocol::shm::grant_line.size());
      in = protocol::shm::consumer(memory.to_client());
      out = protocol::shm::producer(memory.to_server());
    }
  }
  void publish(std::size_t bytes) {
    out.commit(bytes);
    if (out.publish()) protocol::shm::wake_peer(socket.get());
  }
  void release(std::size_t bytes) {
    in.consume(bytes);
    if (in.release()) protocol::shm::wake_peer(socket.get());
  }

  owned_descriptor socket;
  protocol::shm::mapping memory;
  protocol::shm::consumer in;
  protocol::shm::producer out;
  std::string greeting;  ///< what came on the socket before the rings
  std::string wake_ups;
  bool has_rings = false;
  bool has_ended = false;
};

}  // namespace wirebird::support
