#pragma once

#include "tests/simulator/options.hh"

#include <memory>
#include <string_view>

namespace wirebird::worker {
struct worker;
}
namespace wirebird::broker {
struct route_summary;
}

namespace wirebird::simulator {

class host;
class link_control;
class simulation;

/// Names of clusters and nodes have the length of a hash in `_GR_` subjects, and serve as their own
/// hashes.
[[nodiscard]] std::string cluster_name(unsigned cluster);

/// One server: real workers on Wirebird's TCP stack, and a stand-in for its other threads.
class node {
 public:
  node(simulation&, node_options, std::size_t number);
  ~node();

  /// Applies a new snapshot with the simulation's present accounts. Either the clients keep their
  /// logins or they all log in again, as the seed decides.
  void reload(const std::function<void(broker::options&)>& change = {});
  /// The node stops when its workers have finished.
  void enter_lame_duck(duration grace, duration length);
  /// Begins an orderly shutdown.
  void stop();
  /// Peers get no further frame from the node. Its clients give up at once.
  void crash();
  void freeze(duration);
  void freeze_worker(unsigned worker, duration);
  /// Delays the dialling and the registration of links.
  void freeze_control(duration);
  void refuse_routes(bool refuses);
  [[nodiscard]] wire_options& wire();

  /// returns: a counter's sum over all workers. The name is one of broker::counters, one of
  /// tcp::counters behind `tcp.`, `nic.ring_drops` or `nic.steered`.
  [[nodiscard]] std::uint64_t count(std::string_view name) const;
  /// returns: a number that grows whenever a message or a subscription is processed.
  [[nodiscard]] std::uint64_t activity() const;
  [[nodiscard]] duration longest_iteration() const;
  /// returns: the confirmed routes and data connections of all workers.
  [[nodiscard]] std::vector<broker::route_summary> route_connections() const;
  /// returns: whether a worker has logged an error, a refusal or a notice that contains the text.
  [[nodiscard]] bool has_logged(std::string_view) const;
  [[nodiscard]] bool is_running() const { return phase_ <= phase::lame_duck; }
  [[nodiscard]] bool is_leaving() const { return phase_ >= phase::lame_duck; }
  [[nodiscard]] bool has_stopped() const { return phase_ == phase::stopped; }
  [[nodiscard]] bool has_crashed() const { return has_crashed_; }
  [[nodiscard]] instant frozen_until() const { return frozen_until_; }
  /// A round trip that spans a freeze seems long, so TCP paces its output for up to as long again.
  [[nodiscard]] instant recovered_at() const { return recovered_at_; }

  [[nodiscard]] const broker::options& rules() const;
  [[nodiscard]] worker::worker& worker_at(unsigned number) const;
  [[nodiscard]] host& machine() const;
  [[nodiscard]] link_control& control() const;

  const node_options options;
  const std::string name;
  std::vector<std::string> closed_links;  ///< the reasons; accepted leaf connections are missing

 private:
  enum class phase : std::uint8_t { serving, lame_duck, finishing_input, draining, stopped };
  struct parts;

  void shut_down();
  /// returns: whether the node has yet to stop.
  bool continue_stop();
  void enter(phase);

  simulation& world_;
  std::unique_ptr<parts> parts_;
  phase phase_ = phase::serving;
  instant phase_began_{};
  instant frozen_until_{};
  instant recovered_at_{};
  bool has_crashed_ = false;
  bool has_drained_ = false;  ///< lame duck mode has finished
};

}  // namespace wirebird::simulator
