#pragma once

#include "client/connection.hh"

#include <cstddef>
#include <utility>
#include <vector>

namespace wirebird::client {

/// The servers that a client may use: those given, then those that the cluster announces.
class server_pool {
 public:
  /// requires: at least one server.
  explicit server_pool(std::vector<server_url> given)
      : servers_(std::move(given)), given_(servers_.size()) {}

  /// The server after the one that was returned last.
  [[nodiscard]] const server_url& next() noexcept { return servers_[attempts_++ % size()]; }
  /// Takes over the servers that a TCP connection has heard of. A client of a Unix socket has not
  /// agreed to send its login over a network, so it learns none.
  void learn_from(const connection&);
  [[nodiscard]] std::size_t size() const noexcept { return servers_.size(); }

 private:
  std::vector<server_url> servers_;
  std::size_t given_;
  std::size_t attempts_ = 0;
};

}  // namespace wirebird::client
