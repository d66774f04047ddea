#pragma once

#include "client/clock.hh"
#include "client/forks.hh"
#include "client/server_url.hh"

#include <future>
#include <string>
#include <thread>
#include <vector>

namespace wirebird::client {

/// A lookup that its caller can stop waiting for. getaddrinfo() has no timeout, so it runs in a
/// thread that takes no signals and ends with the lookup.
class name_lookup {
 public:
  /// In a process that cannot start a thread, this waits for the result.
  explicit name_lookup(const server_url&);
  name_lookup(const name_lookup&) = delete;
  name_lookup& operator=(const name_lookup&) = delete;
  ~name_lookup();

  [[nodiscard]] bool ends_within(clock::duration) const;
  /// As look_up(). Call it once.
  [[nodiscard]] std::vector<std::string> take();

 private:
  std::future<std::vector<std::string>> result_;
  std::thread thread_;
  creating_process creator_;
};

}  // namespace wirebird::client
