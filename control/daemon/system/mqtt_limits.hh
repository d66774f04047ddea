#pragma once

#include "control/daemon/orders/order_sender.hh"
#include "control/daemon/system/engine_requests.hh"
#include "control/daemon/system/system_access.hh"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Applies `max_subscriptions` to the MQTT clients of a standalone storage engine. That engine
/// cannot be given the limit: it would also apply it to its links, which carry the interest of all
/// NATS clients. So this asks it about once a second for the clients with the most subscriptions,
/// and has wirebird close those above their limit. On the loop.
class mqtt_limits {
 public:
  /// `engine` and `commands` outlive this.
  mqtt_limits(boost::asio::io_context&, server_access, engine_requests& engine,
              order_sender& commands);

 private:
  struct scope {
    std::string account;  ///< empty: the whole server
    std::uint64_t limit = 0;
  };

  void begin_round();
  void check(const scope&);
  /// Checks the next account whose limit some client may exceed, or else waits for the next round.
  void check_next();

  server_access server_;
  engine_requests& engine_;
  order_sender& commands_;
  std::vector<scope> unchecked_;  ///< accounts with a limit of their own
  std::uint64_t most_ = 0;        ///< subscriptions of any one client in this round
  std::chrono::steady_clock::time_point round_began_;
  boost::asio::steady_timer timer_;
};

}  // namespace wirebird::control
