#include "control/keeper/memory_streams.hh"

#include "control/config/engine/derivation.hh"
#include "control/os/descriptor.hh"

#include <array>
#include <charconv>
#include <cstdint>
#include <string_view>

#include <netinet/in.h>
#include <sys/socket.h>

namespace wirebird::agent {

bool may_have_memory_streams(const std::string& port, const std::string& server_id,
                             const std::string& secret) {
  std::uint16_t number = 0;
  std::from_chars(port.data(), port.data() + port.size(), number);
  const owned_descriptor connection(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout{.tv_sec = 3, .tv_usec = 0};
  for (const int which : {SO_RCVTIMEO, SO_SNDTIMEO})
    setsockopt(connection.get(), SOL_SOCKET, which, &timeout, sizeof timeout);
  const sockaddr_in address{AF_INET, htons(number), {htonl(INADDR_LOOPBACK)}, {}};
  const std::string options = R"({"accounts":true,"streams":true,"config":true,"limit":10000000})";
  const std::string request =
      R"(CONNECT {"verbose":false,"user":")" + std::string(config::engine_supervisor_user) +
      R"(","pass":")" + secret + "\"}\r\nSUB _INBOX.keeper 1\r\nPUB $SYS.REQ.SERVER." + server_id +
      ".JSZ _INBOX.keeper " + std::to_string(options.size()) + "\r\n" + options + "\r\n";
  if (connect(connection.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      send(connection.get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request))
    return true;
  std::string received;
  std::array<char, 16 * 1024> piece{};
  for (;;) {
    const ssize_t size = recv(connection.get(), piece.data(), piece.size(), 0);
    if (size <= 0) return true;
    received.append(piece.data(), static_cast<std::size_t>(size));
    const std::size_t body = received.find("\r\n{");
    if (body != received.npos && received.find("\r\n", body + 1) != received.npos) break;
  }
  return received.find(R"("data":{)") == received.npos ||
         received.find(R"("storage":"memory")") != received.npos;
}

}  // namespace wirebird::agent
