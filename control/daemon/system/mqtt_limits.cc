#include "control/daemon/system/mqtt_limits.hh"

#include "control/daemon/monitor/engine.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace {

constexpr std::chrono::seconds round_pause_min{1};
constexpr std::chrono::seconds round_pause_max{10};
/// The engine sorts all its clients for each answer. If that takes long, the pause is this multiple
/// of the round.
constexpr int round_pause_factor = 10;
/// Further clients are closed in the next round. The workers queue 256 commands.
constexpr std::size_t clients_per_answer = 100;

}  // namespace

mqtt_limits::mqtt_limits(boost::asio::io_context& loop, server_access server,
                         engine_requests& engine, order_sender& commands)
    : server_(std::move(server)), engine_(engine), commands_(commands), timer_(loop) {
  begin_round();
}

void mqtt_limits::begin_round() {
  round_began_ = std::chrono::steady_clock::now();
  most_ = 0;
  const std::uint64_t configured = server_.engine().max_subscriptions;
  const std::uint64_t of_server = configured == 0 ? UINT64_MAX : configured;
  const auto accounts = server_.accounts();
  for (const account_directory::entry& each : accounts->all())
    if (each.max_subscriptions && *each.max_subscriptions < of_server)
      unchecked_.push_back({each.name, *each.max_subscriptions});
  if (configured == 0 && unchecked_.empty())
    check_next();
  else
    check({"", of_server});
}

void mqtt_limits::check(const scope& of) {
  protocol::json_object_writer options;
  options.add("sort", "subs");
  // Newer releases also list the links, one for each account, and those may come first.
  const std::size_t links = of.account.empty() ? server_.accounts()->all().size() : 1;
  options.add("limit", std::uint64_t{clients_per_answer + links});
  options.add_if_set("acc", of.account);
  const auto asked = engine_connz_query(std::move(options).finish());
  asked->timeout = round_pause_max;
  engine_.ask(asked, [this, asked, limit = of.limit] {
    // An engine that does not answer ends the round.
    if (asked->response.empty()) unchecked_.clear();
    std::vector<mqtt_subscriber> clients = mqtt_subscribers_in(*asked);
    clients.resize(std::min(clients.size(), clients_per_answer));
    for (const mqtt_subscriber& each : clients) {
      most_ = std::max(most_, each.subscriptions);
      if (each.subscriptions > limit)
        commands_.send(protocol::plane::mqtt_limit_exceeded{each.address, each.port},
                       [](order_result, std::string_view) {});
    }
    check_next();
  });
}

void mqtt_limits::check_next() {
  while (!unchecked_.empty()) {
    const scope next = std::move(unchecked_.back());
    unchecked_.pop_back();
    if (next.limit < most_) return check(next);
  }
  using span = std::chrono::steady_clock::duration;
  const span took = std::chrono::steady_clock::now() - round_began_;
  timer_.expires_after(
      std::clamp<span>(took * round_pause_factor, round_pause_min, round_pause_max));
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) begin_round();
  });
}

}  // namespace wirebird::control
