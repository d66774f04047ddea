#include "client/port_probe.hh"

#include "client/channel/tls_channel.hh"

#include <array>
#include <utility>

namespace wirebird::client {

std::optional<std::string> port_probe::poll() {
  constexpr std::size_t line_bytes_max = 64 * 1024;
  if (!has_connected_) {
    if (!channel_->open()) return std::nullopt;
    has_connected_ = true;
    if (uses_tls_) channel_ = start_unverified_tls(std::move(channel_), to_);
  }
  if (!is_open_) {
    if (!channel_->open()) return std::nullopt;
    is_open_ = true;
    if (!request_.empty()) static_cast<void>(channel_->write(request_));  // read() fails too
  }
  std::array<char, 4096> piece{};
  while (input_.find('\n') == std::string::npos && input_.size() < line_bytes_max) {
    const ssize_t count = channel_->read(piece);
    if (count < 0 && errno == EAGAIN) return std::nullopt;
    if (count <= 0) break;
    input_.append(piece.data(), static_cast<std::size_t>(count));
  }
  return input_.substr(0, input_.find_first_of("\r\n"));
}

}  // namespace wirebird::client
