#pragma once

#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace wirebird::paths {

/// A publisher and a subscriber in this thread, with a server or a relay on another core.
class path {
 public:
  virtual ~path() = default;
  virtual void send(std::string_view payload, bool more_follows) = 0;
  /// returns: the number at the start of the next payload, if one has arrived.
  [[nodiscard]] virtual std::optional<std::int64_t> receive() = 0;
  /// Lets the publisher read its own input and continue its output.
  virtual void serve_publisher() {}
};

/// `nic` and `ip` are null for the kernel's sockets.
[[nodiscard]] std::unique_ptr<path> through_library(const char* url, const char* nic,
                                                    const char* ip);
/// One connection of libwirebird, which receives its own messages.
[[nodiscard]] std::unique_ptr<path> through_one_connection(const char* url, std::string subject);
[[nodiscard]] std::unique_ptr<path> through_bare_rings(std::size_t payload_bytes);
[[nodiscard]] std::unique_ptr<path> through_libnats(const char* url);
[[nodiscard]] std::unique_ptr<path> through_zeromq(const std::string& url);
[[nodiscard]] std::unique_ptr<path> through_iceoryx(std::size_t payload_bytes);

/// Runs `relay` in a child process on the server's core, until this process ends.
void start_relay(const std::function<void()>& relay);

inline void require(bool condition, const char* otherwise) {
  if (!condition) throw std::runtime_error(otherwise);
}

[[nodiscard]] inline std::int64_t number_in(const void* payload) {
  std::int64_t number = 0;
  std::memcpy(&number, payload, sizeof number);
  return number;
}

}  // namespace wirebird::paths
