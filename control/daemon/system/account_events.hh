#pragma once

#include "control/common/broker_client.hh"
#include "control/daemon/system/client_events.hh"
#include "control/daemon/system/message_context.hh"
#include "control/daemon/system/system_access.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Publishes the `$SYS.ACCOUNT.*` events: clients that come and go, and the number of clients of
/// each account, from which other servers enforce connection limits. It works in rounds of one
/// snapshot each. A round costs more than a login, so the events of a wave gather for the next one,
/// unless one of their accounts has a connection limit. On the loop.
class account_events {
 public:
  /// `context` outlives this object.
  account_events(boost::asio::io_context&, snapshot_source, system_publisher, message_context&);

  /// Client events use this connection from now on. wirebird sends the unconfirmed ones again.
  void connect(std::shared_ptr<broker_client>);
  /// A client has come or gone, or a login has failed.
  void on_client(client_report, const account_directory&);
  /// Publishes the number of clients of every account that has ever had one, because events may
  /// have been lost or a server is new. From then on it repeats those above zero twice a minute.
  void announce_all();

 private:
  enum class scope : std::uint8_t { none, with_clients, ever_used };

  void announce(scope);
  void start_round();
  void gather();
  void end_pause();
  [[nodiscard]] bool may_gather() const noexcept;
  void run_round(const snapshot&);
  void publish_clients(const snapshot&);
  void add_accounts(scope, const snapshot&);
  /// returns: false if the broker has not taken a message.
  [[nodiscard]] bool publish_numbers(const snapshot&);

  snapshot_source snapshots_;
  system_publisher publish_;
  message_context& context_;
  std::shared_ptr<broker_client> broker_;
  std::deque<client_report> clients_;  ///< for the next round; wirebird's window bounds them
  std::deque<client_report> round_;
  std::set<std::string> changed_;   ///< accounts whose clients have come or gone
  std::set<std::string> repeated_;  ///< accounts of announce() that are left
  scope wanted_ = scope::none;
  bool is_busy_ = false;       ///< a round or the pause after it has begun
  bool is_gathering_ = false;  ///< that pause is in its second part, which may end early
  bool is_urgent_ = false;     ///< one of `clients_` counts against a connection limit
  boost::asio::steady_timer pause_;
  boost::asio::steady_timer heartbeat_;
};

}  // namespace wirebird::control
