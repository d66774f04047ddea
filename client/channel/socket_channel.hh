#pragma once

#include "client/channel/channel.hh"
#include "client/settings.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <vector>

#include <sys/socket.h>

namespace wirebird::client {

/// Waits for the IP addresses of the host. Throws a failure.
[[nodiscard]] std::vector<std::string> look_up(const server_url&);

/// A TCP or Unix socket of the kernel.
class socket_channel final : public channel {
 public:
  /// Throws a failure. requires: a TCP URL has its `address`.
  explicit socket_channel(const server_url&);
  ~socket_channel() override;

  bool open() override;
  void on_open_timeout() override { fail(ETIMEDOUT); }
  ssize_t write(std::string_view bytes) override;
  ssize_t read(std::span<char> into) override;
  int descriptor() const noexcept override { return socket_.get(); }
  std::optional<pollfd> prepare_wait(bool has_output) override;

 private:
  [[noreturn]] void fail(int error) const;

  std::string server_;
  sockaddr_storage address_{};
  socklen_t address_size_ = 0;
  bool is_connected_ = false;
  owned_descriptor socket_;
};

}  // namespace wirebird::client
