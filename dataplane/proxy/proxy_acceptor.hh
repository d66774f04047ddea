#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/proxy/counters.hh"
#include "dataplane/proxy/trusted_senders.hh"
#include "dataplane/stream/filter_stage.hh"
#include "dataplane/stream/filter_table.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::proxy {

class proxy_connection;

/// Stands in front of a listener behind a load balancer. Every connection of a trusted sender must
/// begin with a PROXY header. After it, the connection goes to the listener with the address from
/// the header. A connection that ends before its header is complete (a health probe) is only
/// counted. Connections of other senders go to the listener at once, with their own address.
///
/// Used by one worker; timers fire from the given wheel; needs one flush() per iteration.
class proxy_acceptor final : public stream::filter_stage {
 public:
  /// Time limit for a header.
  static constexpr duration header_time_max = std::chrono::seconds(5);

  /// All references outlive this object.
  proxy_acceptor(stream::acceptor& inside, timer_wheel&, arena&, stream::refusal_sink&,
                 const trusted_senders&, counters&) noexcept;
  ~proxy_acceptor() override;

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void flush() override;
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return connections_.size(); }
  /// The stages of a worker share their counters, so their owner shows them.
  void show_counters(counter_visitor&) const override {}

 private:
  friend class proxy_connection;

  stream::acceptor& inside_;
  timer_wheel& timers_;
  arena& memory_;
  stream::refusal_sink& refusals_;
  const trusted_senders& trusted_;
  counters& counts_;
  stream::filter_table<proxy_connection> connections_;
};

}  // namespace wirebird::proxy
