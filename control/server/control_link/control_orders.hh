#pragma once

#include "control/server/capture/capture_run.hh"
#include "control/server/workers/event_feed.hh"
#include "control/server/workers/order_outcome.hh"
#include "dataplane/accounts/account_table.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/plane/messages.hh"

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::agent {

class route_registry;

/// The operations on the whole server that wirebird-control can request.
struct server_orders {
  std::function<order_outcome()> lame_duck;
  /// See control_link::take_reload_requests() for the answer.
  std::function<void()> reload;
  std::function<void(const protocol::plane::client_urls&)> set_client_urls;
  /// returns: the accounts of the configuration in use.
  std::function<const accounts::account_table&()> account_table{};
  std::function<void()> examine_engine{};
  std::function<void(std::string_view)> log_warning{};
  std::function<void()> connect_client{};
  std::function<void()> pass_gateway{};
  std::function<bool()> has_catalogue{};
  /// `keys`: as in protocol::plane::refresh.
  std::function<void(std::string_view keys)> describe_accounts{};
};

/// Carries out the messages of wirebird-control: one function for each type. A new order needs a
/// struct in protocol/plane and a function here. Main thread.
class control_orders {
 public:
  /// All arguments outlive this object. `routes`: null without a cluster.
  control_orders(std::vector<worker::worker*> workers, capture_run& captures, event_feed& events,
                 route_registry* routes, server_orders server);

  /// returns: the answer; nothing if the message needs none.
  std::optional<order_outcome> obey(const protocol::plane::from_control&);

 private:
  struct visitor;

  std::vector<worker::worker*> workers_;
  capture_run& captures_;
  event_feed& events_;
  route_registry* routes_;
  server_orders server_;
};

}  // namespace wirebird::agent
