#pragma once

#include "client/channel/channel.hh"
#include "client/settings.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <vector>

#include <sys/socket.h>

namespace wirebird::client {

/// A TCP or Unix socket of the kernel.
class socket_channel final : public channel {
 public:
  /// Waits for the lookup of a host name. Throws a failure.
  explicit socket_channel(const server_url&);

  bool open() override;
  void on_open_timeout() override { abandon_address(ETIMEDOUT); }
  ssize_t write(std::string_view bytes) override;
  ssize_t read(std::span<char> into) override;
  int descriptor() const noexcept override { return socket_.get(); }
  std::optional<pollfd> prepare_wait(bool has_output) override;

 private:
  struct address {
    sockaddr_storage bytes{};
    socklen_t size = 0;
  };

  void add_address(const void* bytes, socklen_t size);
  /// returns: errno, or 0.
  [[nodiscard]] int continue_connecting();
  /// Throws if it was the last one.
  void abandon_address(int error);

  std::string server_;
  std::vector<address> addresses_;  ///< still to try; empty once the socket is connected
  owned_descriptor socket_;
};

}  // namespace wirebird::client
