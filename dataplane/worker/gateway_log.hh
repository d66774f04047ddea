#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/net/gateway_watch.hh"

#include <string>
#include <utility>

namespace wirebird::worker {

/// Passes the findings of a gateway_watch to the log. On the worker's thread.
class gateway_log final : public net::gateway_observer {
 public:
  /// `device`: as the log names it. `events` outlives this object.
  gateway_log(std::string device, broker::event_sink& events) noexcept
      : device_(std::move(device)), events_(events) {}

  void on_gateway_changed(const net::watched_gateway& gateway) noexcept override {
    const bool is_silent = gateway.state == net::gateway_state::silent;
    events_.on_notice(device_ + ": gateway " + to_string(gateway.address) +
                      (is_silent ? " does not answer" : " answers again"));
  }

 private:
  std::string device_;
  broker::event_sink& events_;
};

}  // namespace wirebird::worker
