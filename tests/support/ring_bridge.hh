#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <cstdint>
#include <string>
#include <thread>

namespace wirebird::support {

/// Lets stock clients use shared memory: each TCP connection to it gets its own rings at the
/// server. It sleeps without a timeout, so a lost wake-up fails the test.
class ring_bridge {
 public:
  /// throws: std::runtime_error if it cannot listen.
  ring_bridge(const std::string& host, std::uint16_t port, std::string server_path);
  ~ring_bridge();

 private:
  void run();

  std::string server_path_;
  owned_descriptor listener_;
  std::thread thread_;
};

}  // namespace wirebird::support
