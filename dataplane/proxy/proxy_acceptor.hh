#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/proxy/counters.hh"
#include "dataplane/stream/filter_stage.hh"
#include "dataplane/stream/filter_table.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::proxy {

class proxy_connection;

/// Stands in front of a listener behind a load balancer. Every connection must begin with a PROXY
/// header. After it, the connection goes to the listener with the address from the header. A
/// connection that ends before its header is complete (a health probe) is only counted.
///
/// Used by one worker; timers fire from the given wheel; needs one flush() per iteration.
class proxy_acceptor final : public stream::filter_stage {
 public:
  /// Time limit for a header.
  static constexpr duration header_time_max = std::chrono::seconds(5);

  /// All references outlive this object.
  proxy_acceptor(stream::acceptor& inside, timer_wheel&, arena&, stream::refusal_sink&) noexcept;
  ~proxy_acceptor() override;

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void flush() override;
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return connections_.size(); }
  void show_counters(counter_visitor& visitor) const override { visitor.visit("proxy", counts_); }
  [[nodiscard]] const counters& counts() const noexcept { return counts_; }

 private:
  friend class proxy_connection;

  stream::acceptor& inside_;
  timer_wheel& timers_;
  arena& memory_;
  stream::refusal_sink& refusals_;
  counters counts_;
  stream::filter_table<proxy_connection> connections_;
};

}  // namespace wirebird::proxy
