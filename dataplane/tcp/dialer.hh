#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/stream/timed_dialer.hh"
#include "dataplane/tcp/stack.hh"

#include <functional>
#include <optional>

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

  /// Without a filter the worker receives everything. What it refers to
  /// outlives it.
  dialer(stack& tcp, timer_wheel& timers, random& dice, source_choice source,
         flow_filter receives = {});

 private:
  [[nodiscard]] stream::connection* connect(const endpoint& to, stream::handler& user,
                                            instant now) override;

  stack& tcp_;
  random& dice_;
  source_choice source_;
  flow_filter receives_;
};

}  // namespace wirebird::tcp
