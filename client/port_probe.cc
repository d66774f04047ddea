#include "client/port_probe.hh"

#include <array>
#include <utility>

namespace wirebird::client {

std::optional<std::string> port_probe::poll() {
  constexpr std::size_t line_bytes_max = 64 * 1024;
  if (!socket_.open()) return std::nullopt;
  if (!std::exchange(has_connected_, true) && !request_.empty())
    static_cast<void>(socket_.write(request_));  // read() reports an error too
  std::array<char, 4096> piece{};
  while (input_.find('\n') == std::string::npos && input_.size() < line_bytes_max) {
    const ssize_t count = socket_.read(piece);
    if (count < 0 && errno == EAGAIN) return std::nullopt;
    if (count <= 0) break;
    input_.append(piece.data(), static_cast<std::size_t>(count));
  }
  return input_.substr(0, input_.find_first_of("\r\n"));
}

}  // namespace wirebird::client
