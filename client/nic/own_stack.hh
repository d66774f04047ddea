#pragma once

#include "client/channel/channel.hh"
#include "client/settings.hh"

#include <memory>
#include <string>

namespace wirebird::client {

/// As the server's --nic, --ip and --gateway.
struct nic_settings {
  std::string nic{}, ip{}, gateway{};

  [[nodiscard]] bool operator==(const nic_settings&) const = default;
};

/// The server's TCP/IP stack on a NIC of this process. One thread uses it and all its channels.
class own_stack {
 public:
  virtual ~own_stack() = default;

  /// The channel keeps the stack alive. Throws a failure.
  [[nodiscard]] virtual std::unique_ptr<channel> connect(const server_url&) = 0;
  /// Receives, runs the timers and sends, for all channels. channel::advance() does the same.
  virtual void advance(clock::time_point now) = 0;
};

/// It can succeed once in a process. Throws a failure.
[[nodiscard]] std::shared_ptr<own_stack> open_own_stack(const nic_settings&);

}  // namespace wirebird::client
