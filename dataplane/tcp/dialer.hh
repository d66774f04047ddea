#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/stream/timed_dialer.hh"
#include "dataplane/tcp/flow.hh"
#include "dataplane/tcp/stack.hh"

#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace wirebird::tcp {

/// Opens connections over a port. Where several workers share the port, the 4-tuple decides which
/// of them receives a segment, so the dialer chooses a source port that leads back to its own
/// worker. One worker.
class dialer final : public stream::timed_dialer {
 public:
  /// Whether this worker receives the segments from `remote` to `local`.
  using flow_filter = std::function<bool(const endpoint& remote, const endpoint& local)>;
  /// Our address for a connection to `remote`; nothing where we have none of its family.
  using source_choice = std::function<std::optional<ip_address>(const ip_address& remote)>;
  /// On an address that the kernel has too, a connection gets its segments only while it is
  /// claimed. A claim can fail, and the dialer then tries another port.
  struct flow_claims {
    ip_address address;
    std::function<bool(const four_tuple&)> claim;
    std::function<void(const four_tuple&)> release;
  };

  /// Without a filter the worker receives everything. What it refers to
  /// outlives it.
  dialer(stack& tcp, timer_wheel& timers, random& dice, source_choice source,
         flow_filter receives = {});

  /// Call it before the first dial. Each dial releases the claims of connections that have ended.
  void claim_through(flow_claims claims) { claims_ = std::move(claims); }

 private:
  [[nodiscard]] stream::connection* connect(const endpoint& to, stream::handler& user,
                                            instant now) override;
  /// returns: whether the connection may open.
  [[nodiscard]] bool claim(const four_tuple&);
  void release_ended();

  stack& tcp_;
  random& dice_;
  source_choice source_;
  flow_filter receives_;
  std::optional<flow_claims> claims_;
  std::vector<four_tuple> claimed_;
};

}  // namespace wirebird::tcp
