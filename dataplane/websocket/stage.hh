#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/filter_stage.hh"
#include "dataplane/stream/filter_table.hh"
#include "dataplane/stream/scheduler.hh"
#include "dataplane/upgrade/upgrade.hh"
#include "dataplane/websocket/compression.hh"
#include "dataplane/websocket/counters.hh"
#include "dataplane/websocket/limits.hh"
#include "dataplane/websocket/places.hh"

#include <cstddef>
#include <optional>

namespace wirebird::websocket {

class connection;

struct options {
  upgrade::rules handshake;
  duration handshake_timeout = usual_handshake_timeout;  ///< more than 0
};

/// Stands in front of an acceptor and makes its listener speak WebSocket. A connection passes on
/// after its HTTP upgrade. Used by one worker; needs one flush() per iteration.
class stage final : public stream::filter_stage {
 public:
  /// All references outlive this object.
  stage(options, stream::acceptor& inside, timer_wheel&, stream::scheduler&, arena&,
        stream::refusal_sink&);
  ~stage() override;

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void flush() override;
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return connections_.size(); }
  void show_counters(counter_visitor& visitor) const override {
    visitor.visit("websocket", counts_);
  }
  [[nodiscard]] const counters& counts() const noexcept { return counts_; }

 private:
  friend class connection;

  options options_;
  stream::acceptor& inside_;
  timer_wheel& timers_;
  stream::scheduler& tasks_;
  arena& memory_;
  stream::refusal_sink& refusals_;
  counters counts_;
  std::optional<deflater> deflater_;  ///< with compression
  places strangers_;                  ///< before their login
  places clients_;
  stream::filter_table<connection> connections_;
};

}  // namespace wirebird::websocket
