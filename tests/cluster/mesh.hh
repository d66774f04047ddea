#pragma once

#include "tests/cluster/node.hh"
#include "tests/support/nats_client.hh"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::cluster_tests {

/// Whether `tools/soak cluster` plays: longer and more often, and times are judged.
[[nodiscard]] bool is_soak();

/// Releases of nats-server to mix with: Debian's own (WIREBIRD_ORACLE) and of those that
/// `tools/setup peers` has put into the folder WIREBIRD_PEERS the oldest; with is_soak() all. The
/// newest is a different one every month, and CI must not depend on it.
[[nodiscard]] std::vector<std::string> peer_binaries();

/// Nodes of one cluster on the loopback, each with a route to the first.
class mesh {
 public:
  /// Adds a node; an empty `binary` is that of the transport.
  node& add(transport where, const std::string& binary = {}, const std::string& in_file = {});

  /// Adds nodes that each have routes to all of them; `in_file(index)` is for each. There is one
  /// TAP device: the first node takes it, and the others use the kernel's sockets.
  void add_group(transport where, std::size_t count,
                 const std::function<std::string(std::size_t)>& in_file,
                 const std::string& in_cluster = {}, const std::string& binary = {});

  /// Waits until a message from each node reaches a new subscriber on each node: all interest that
  /// clients had before has then arrived everywhere, too.
  void settle();

  void remove(std::size_t index) { nodes_.erase(nodes_.begin() + static_cast<long>(index)); }
  [[nodiscard]] node& operator[](std::size_t index) { return *nodes_[index]; }
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] std::string url_of(std::size_t index) const { return nodes_[index]->url(); }

 private:
  std::vector<std::unique_ptr<node>> nodes_;
  int settled_ = 0;
};

}  // namespace wirebird::cluster_tests
