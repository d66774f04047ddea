#pragma once

#include "dataplane/base/datagram.hh"
#include "dataplane/base/path_error.hh"
#include "dataplane/base/random.hh"
#include "dataplane/tcp/stack.hh"

#include <array>
#include <cstdint>
#include <map>
#include <utility>

namespace wirebird::tcp {

/// The routers between both hosts: the largest packet that they pass on, and the ICMP errors that
/// are on their way to a host.
class routers {
 public:
  explicit routers(random& dice) : dice_(dice) {}

  /// Another path: packets may be smaller now, and it may be a black hole.
  void change_path(std::uint32_t least_mtu);
  void repair_path() noexcept { mtu_ = mtu_max; }
  /// returns: whether the packet is dropped for its size; an error may follow.
  [[nodiscard]] bool drops(unsigned from, const datagram&, instant now);
  /// `error` reaches the host on this side at that time.
  void send(unsigned side, const path_error& error, instant at) {
    errors_.emplace(at, std::pair(side, error));
  }
  void deliver(const std::array<stack*, 2>& hosts, instant now);
  [[nodiscard]] instant next_arrival() const noexcept {
    return errors_.empty() ? never : errors_.begin()->first;
  }

 private:
  static constexpr std::uint32_t mtu_max = 1500;

  random& dice_;
  std::multimap<instant, std::pair<unsigned, path_error>> errors_;  ///< by the host's side
  std::uint32_t mtu_ = mtu_max;
  bool tells_mtu_ = true;  ///< false: a black hole
};

}  // namespace wirebird::tcp
