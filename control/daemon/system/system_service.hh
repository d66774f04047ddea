#pragma once

#include "control/common/broker_client.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/system/account_events.hh"
#include "control/daemon/system/active_servers.hh"
#include "control/daemon/system/connection_limits.hh"
#include "control/daemon/system/engine_requests.hh"
#include "control/daemon/system/neighbour_entries.hh"
#include "control/daemon/system/request_queue.hh"
#include "control/daemon/system/requests.hh"
#include "control/daemon/system/server_commands.hh"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// This server in the system account: answers requests, and publishes its figures. On the loop.
class system_service {
 public:
  /// Renders a plan with new figures and passes the page to `user`, on the loop. Plans of one
  /// `series`, unless it is empty, share refreshes but are rendered one at a time.
  using page_maker =
      std::function<void(const std::string& series, page_plan, std::function<void(page)> user)>;

  system_service(boost::asio::io_context&, std::string server_id, order_sender&, server_access,
                 page_maker);

  /// wirebird has given control a connection to the broker, in place of any earlier one.
  void connect(broker_client::socket);

  /// `observer` gets the messages whose subjects begin with `inbox`, and the events about other
  /// servers. Before connect().
  void observe(std::string inbox, broker_client::receiver observer);
  [[nodiscard]] system_publisher publisher();
  /// null without a storage engine.
  [[nodiscard]] engine_requests* engine() noexcept { return engine_ ? &*engine_ : nullptr; }

  /// A client of an account has come or gone, or a login has failed.
  void on_client(client_report);
  /// Events about clients were lost on their way from the workers.
  void on_lost_events();

  /// This server has entered lame duck mode: tells the other servers.
  void tell_lame_duck();

  /// This server is about to end: tells the other servers. `then`: once the broker has the message,
  /// or if there is no way to it.
  void tell_end(std::function<void()> then);

 private:
  /// Where the reply to a request goes.
  struct requester {
    std::string account;  ///< as in request_queue
    std::string inbox;
    const char* headers;
  };

  void on_message(const broker_client::message&);
  void on_event(const broker_client::message&);
  void on_engine_event(std::string_view json);
  /// returns: the engine's settings, after subscribing to the requests that name its ID.
  protocol::plane::engine_settings follow_engine();
  void on_request(const broker_client::message&);
  void answer(const requester&, const std::string& subject, const std::string& body);
  /// Ends a request with this reply, or with an error if it is too large. An empty one is not sent.
  void reply(const requester&, std::string text);
  [[nodiscard]] std::string error_reply(const request_error&);
  void with_snapshot(const rows_wanted&, std::function<void(const snapshot&)>);
  void publish_about_server(std::string_view suffix, const snapshot&);
  /// `filter`: the body of a request for the event. `then` may be empty.
  void publish_statsz(std::string_view filter = {}, std::function<void()> then = {});
  void publish_event(const std::string& event, const snapshot&);
  void publish_engine_end(const snapshot&);
  void publish_lame_duck(const snapshot&);
  void count_servers(active_servers::clock::time_point now);
  void set_timer();

  std::string server_id_;
  std::string statsz_subject_;
  std::string engine_events_subject_;
  /// `$SYS.REQ.SERVER.ID.` of the last engine that was ready; empty if there was none.
  std::string engine_prefix_;
  page_maker make_page_;
  std::shared_ptr<broker_client> broker_;
  std::string observer_inbox_;
  broker_client::receiver observer_;
  message_context context_;
  server_commands commands_;
  active_servers others_;
  neighbour_entries neighbours_;
  server_access server_;
  account_events events_;
  std::optional<connection_limits> limits_;  ///< absent without a cluster
  std::optional<engine_requests> engine_;
  request_queue requests_{[this] { return !broker_->is_busy(); }};
  bool is_ending_ = false;
  boost::asio::steady_timer timer_;
  std::chrono::milliseconds pause_;  ///< until the next figures
};

}  // namespace wirebird::control
