#pragma once

#include "tests/faults/clients/crowd.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::faults {

/// Clients that publish numbered messages of up to three segments to themselves and compare each
/// byte that comes back. One thread. Each call throws std::runtime_error at a wrong byte.
class echoes {
 public:
  /// Connects and logs in. throws: std::runtime_error.
  echoes(const std::string& host, std::uint16_t port, std::size_t count);

  /// Each client publishes ten messages a second, unless it misses too many.
  void talk(support::milliseconds span);
  /// Each publishes one more. returns: seconds until all that are still connected have everything.
  /// throws: std::runtime_error when that takes more than two minutes.
  double complete();
  /// Closes in order, and waits for the broker's FINs.
  void leave();

  /// Clients that have lost their connection.
  [[nodiscard]] std::size_t cut() const { return clients_.ended(); }
  [[nodiscard]] std::uint64_t published() const { return published_; }

 private:
  void publish();
  /// returns: whether no connected client misses anything.
  bool compare();

  crowd clients_;
  std::vector<std::string> missing_;  ///< by client
  std::uint64_t published_ = 0;
};

}  // namespace wirebird::faults
