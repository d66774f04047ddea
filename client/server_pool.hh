#pragma once

#include "client/connection.hh"

#include <random>
#include <vector>

namespace wirebird::client {

/// The servers that a client may use: those given, and those that the cluster announces.
class server_pool {
 public:
  /// requires: the settings have at least one server.
  explicit server_pool(const connect_settings&);

  /// Each server once, in the order in which to try them: the given ones behind the latest server,
  /// the announced ones in random order, the other given ones, and the latest server. Local URLs
  /// precede all others, and have that order among themselves.
  [[nodiscard]] std::vector<server_url> candidates();
  /// Notes the latest server, and takes over the servers that it has announced. A client of a Unix
  /// socket has not agreed to send its login over a network, so it learns none.
  void learn_from(const connection&);
  /// The latest server has not confirmed the subscriptions, so it comes last even if it is local.
  void avoid_latest() noexcept { avoids_latest_ = true; }
  /// Empty before the first learn_from().
  [[nodiscard]] const server_url& latest() const noexcept { return latest_; }
  [[nodiscard]] std::minstd_rand& random() noexcept { return random_; }

 private:
  std::vector<server_url> given_, announced_;
  server_url latest_;
  bool shuffles_, skips_announced_;
  bool avoids_latest_ = false;
  std::minstd_rand random_;
};

}  // namespace wirebird::client
