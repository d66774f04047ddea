#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/dialer.hh"
#include "dataplane/stream/filter_stage.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

namespace wirebird::proxy {

struct tunnel_request {
  std::string_view target;  ///< `host:port`; the proxy resolves the name
  std::string_view login;   ///< `user:password`; empty: none
  duration timeout{};       ///< for the response
};

/// Turns connections to an HTTP proxy into tunnels (CONNECT, RFC 9110 9.3.6). An established tunnel
/// needs no filter. Used by one worker.
class tunnel_stage final : public stream::filter_stage {
 public:
  /// `timers` outlives this object.
  explicit tunnel_stage(timer_wheel& timers);
  ~tunnel_stage() override;

  /// returns: the user to give to the dialer, so that `inside` gets the connection when the tunnel
  /// is open, or hears why that failed.
  [[nodiscard]] stream::dial_user& wrap(const tunnel_request&, stream::dial_user& inside);

  /// It has no listener.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant) override {
    return nullptr;
  }
  void flush() override {}
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override;
  void show_counters(counter_visitor&) const override {}

 private:
  class attempt;

  timer_wheel& timers_;
  std::map<const attempt*, std::unique_ptr<attempt>> attempts_;
  bool is_shut_down_ = false;
};

}  // namespace wirebird::proxy
