#include "control/server/control_link/control_orders.hh"

#include "control/server/cluster/route_registry.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <utility>
#include <variant>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;
using answer = std::optional<order_outcome>;

worker::lookup_writer::request lookups_of(const plane::refresh& order) {
  std::vector<plane::lookup_key> keys(order.lookups.size() / sizeof(plane::lookup_key));
  if (!keys.empty()) std::memcpy(keys.data(), order.lookups.data(), keys.size() * sizeof keys[0]);
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return {order.number, std::move(keys)};
}

}  // namespace

struct control_orders::visitor {
  control_orders& self;

  answer operator()(const plane::refresh& order) const {
    // First, because control reads the memory as soon as the workers have finished.
    if (!order.accounts.empty()) self.server_.describe_accounts(order.accounts);
    const worker::lookup_writer::request lookups = lookups_of(order);
    for (worker::worker* const each : self.workers_) {
      if (!lookups.keys.empty()) each->status->lookups.ask(lookups);
      each->status->ask(order.number, order.wanted);
      each->wake();
    }
    return {};
  }

  answer operator()(const plane::list_subscriptions& order) const {
    worker::subscription_writer::request piece{.number = order.number, .filter = order.filter()};
    if (!piece.filter.is_valid()) return {};
    for (std::size_t i = 0; i < self.workers_.size(); ++i) {
      piece.window = order.window_of(i);
      self.workers_[i]->status->ask(piece);
      self.workers_[i]->wake();
    }
    return {};
  }

  /// Every worker gets the command; the worker that has the client carries it out.
  [[nodiscard]] answer to_all_workers(worker::client_command command) const {
    bool taken = true;
    for (worker::worker* const each : self.workers_) {
      taken = each->status->command(command) && taken;
      each->wake();
    }
    return order_outcome{.error = taken ? "" : "too many commands wait for the workers"};
  }
  answer operator()(const plane::close_connection& order) const {
    return to_all_workers({worker::client_command::action::close, order.client});
  }
  answer operator()(const plane::ask_to_leave& order) const {
    return to_all_workers({worker::client_command::action::ask_to_leave, order.client});
  }

  answer operator()(const plane::remote_connections& order) const {
    const accounts::account_table& table = self.server_.account_table();
    bool has_surplus = false;
    plane::remote_connections::entry next{};
    for (std::string_view rest = order.entries; rest.size() >= sizeof next;
         rest.remove_prefix(sizeof next)) {
      std::memcpy(&next, rest.data(), sizeof next);
      if (next.account_id >= table.size()) continue;
      accounts::account_record& record = table.record(next.account_id);
      (order.of_leaf_nodes ? record.remote_leaf_nodes : record.remote_connections) = next.clients;
      const auto& defined = table.find(next.account_id);
      if (defined == nullptr) continue;
      const auto limit =
          order.of_leaf_nodes ? defined->limits.leaf_nodes : defined->limits.connections;
      const std::uint64_t own = order.of_leaf_nodes ? record.leaf_nodes : record.connections;
      has_surplus = has_surplus || (limit && own > 0 && own + next.clients > *limit);
    }
    if (has_surplus)
      static_cast<void>(to_all_workers({worker::client_command::action::close_account_surplus}));
    return {};
  }

  answer operator()(const plane::capture& order) const {
    capture_order wanted;
    if (!order.address.empty()) {
      wanted.filter.address = parse_ip(order.address);
      if (!wanted.filter.address) return order_outcome{.error = "not an address"};
    }
    wanted.filter.port = order.port;
    if (order.frames != 0) wanted.frames_max = order.frames;
    const auto most = std::chrono::duration_cast<std::chrono::seconds>(capture_order::time_most);
    if (order.seconds != 0)
      wanted.time_max =
          std::chrono::seconds(std::min(order.seconds, static_cast<std::uint64_t>(most.count())));
    return self.captures_.begin(wanted, worker::read_clock());
  }

  answer operator()(const plane::watch& order) const {
    self.events_.watch();
    if (!order.follows_clients) self.events_.clients.resume(0);
    return {};
  }
  answer operator()(const plane::follow_clients& order) const {
    self.events_.clients.resume(order.epoch);
    return {};
  }
  answer operator()(const plane::lame_duck&) const { return self.server_.lame_duck(); }
  answer operator()(const plane::reload&) const {
    self.server_.reload();
    return {};
  }
  answer operator()(const plane::engine_silent&) const {
    if (self.server_.examine_engine) self.server_.examine_engine();
    return {};
  }
  answer operator()(const plane::client_urls& order) const {
    self.server_.set_client_urls(order);
    return {};
  }
  answer operator()(const plane::log_line& order) const {
    self.server_.log_warning(order.text);
    return {};
  }
  answer operator()(const plane::connect_client&) const {
    self.server_.connect_client();
    return {};
  }
  answer operator()(const plane::connect_catalogue& order) const {
    worker::worker& first = *self.workers_.front();
    // Control asks again if the command is lost.
    if (self.server_.has_catalogue() &&
        first.status->command({.what = worker::client_command::action::connect_catalogue,
                               .account = order.account_id}))
      first.wake();
    return {};
  }
  answer operator()(const plane::pass_gateway&) const {
    self.server_.pass_gateway();
    return {};
  }

  template <typename Order>
    requires requires(route_registry& routes, const Order& order) { routes.obey(order); }
  answer operator()(const Order& order) const {
    if (self.routes_ != nullptr) self.routes_->obey(order);
    return {};
  }

  // control_connection handles these itself.
  answer operator()(const plane::malformed&) const { return {}; }
  answer operator()(const plane::unknown&) const { return {}; }
  answer operator()(const plane::unsupported&) const { return {}; }
  answer operator()(const plane::ready&) const { return {}; }
  answer operator()(const plane::heartbeat&) const { return {}; }
  answer operator()(const plane::keep_state&) const { return {}; }
  answer operator()(const plane::serve_requests&) const { return {}; }
  answer operator()(const plane::end_is_told&) const { return {}; }
};

control_orders::control_orders(std::vector<worker::worker*> workers, capture_run& captures,
                               event_feed& events, route_registry* routes, server_orders server)
    : workers_(std::move(workers)),
      captures_(captures),
      events_(events),
      routes_(routes),
      server_(std::move(server)) {}

std::optional<order_outcome> control_orders::obey(const plane::from_control& order) {
  return std::visit(visitor{*this}, order);
}

}  // namespace wirebird::agent
