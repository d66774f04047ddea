#include "dataplane/mqtt/lost_servers.hh"

#include "dataplane/mqtt/abandoned_sessions.hh"
#include "dataplane/mqtt/mqtt_service.hh"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

namespace wirebird::mqtt {

namespace {

constexpr duration peer_check_interval = 1s;
constexpr std::size_t lost_servers_max = 256;
/// An account whose streams return even later is searched at its first login.
constexpr duration account_search_time = std::chrono::minutes(10);
constexpr accounts::account_id searched_accounts_per_step = 64;

}  // namespace

/// The engine subscribes to the subjects of its streams, so other accounts cause no call.
struct lost_servers::account_search : std::enable_shared_from_this<account_search> {
  account_search(mqtt_service& of, std::function<void(mqtt_store&)> visitor)
      : service(of), visit(std::move(visitor)) {}

  void step(accounts::account_id from) {
    worker_services& worker = service.worker;
    const accounts::account_table& table = *worker.rules.account_table;
    const accounts::account_id end = from + searched_accounts_per_step;
    if (service.is_stopping) return;
    for (accounts::account_id id = from; id < end && id < table.size(); ++id)
      if (table.find(id) != nullptr && !visited.contains(id) &&
          worker.account(id).has_subscribers(retained_stream.subject("any")))
        probe(service.store_of(id));
    if (end < table.size())
      return worker.soon([self = shared_from_this(), end] { self->step(end); });
    pause = std::min<duration>(2 * pause, 2s);
    if (worker.now < until) worker.after(pause, [self = shared_from_this()] { self->step(0); });
  }

  /// The subscriber may be a client, and then no stream must be created.
  void probe(mqtt_store& store) {
    visited.insert(store.account.id());
    const auto on_ready = [self = shared_from_this(), &store](const api_response& outcome) {
      if (outcome.is_outage()) self->visited.erase(store.account.id());
      if (!outcome.failed()) self->visit(store);
    };
    store.call("STREAM.INFO", session_stream, {}, [&store, on_ready](const api_response& info) {
      info.failed() ? on_ready(info) : store.streams.ensure(on_ready);
    });
  }

  mqtt_service& service;
  const std::function<void(mqtt_store&)> visit;
  const instant until = service.worker.now + account_search_time;
  std::set<accounts::account_id> visited;
  duration pause = 50ms;
};

lost_servers::lost_servers(mqtt_service& service) : service_(service), worker_(service.worker) {
  will_secret& own = *worker_.rules.mqtt->wills;
  std::uint64_t unset = 0;
  if (own.secret.empty() || !own.started_at.compare_exchange_strong(unset, worker_.unix_ms() | 1U))
    return;
  // The setup of the streams goes on to look for what an earlier process has left.
  if (own.is_old) worker_.soon([this] { search_accounts([](mqtt_store&) {}); });
  if (!worker_.server().cluster.empty()) worker_.soon([this] { watch(); });
}

void lost_servers::search_accounts(std::function<void(mqtt_store&)> visit) {
  std::make_shared<account_search>(service_, std::move(visit))->step(0);
}

bool lost_servers::may_run(std::string_view owner) const {
  const auto has_owner = [this, owner](std::string_view server) {
    return owner.starts_with(mqtt_store::process_tag(*worker_.rules.mqtt, server));
  };
  return has_owner(worker_.server().id) || std::ranges::any_of(present_, has_owner) ||
         std::ranges::any_of(std::views::keys(absent_), has_owner);
}

void lost_servers::watch() {
  if (service_.is_stopping) return;
  worker_.after(peer_check_interval, [this] { watch(); });
  will_keys& keys = service_.keys;
  keys.announce_server();
  const std::set<std::string> before = std::exchange(present_, keys.peers());
  for (const std::string& each : before)
    if (!present_.contains(each)) absent_[each] = {worker_.now, before};
  std::vector<std::string> returned;
  for (const std::string& each : present_) {
    absent_.erase(each);
    if (std::erase(lost_, each) > 0) returned.push_back(each);
  }
  if (!std::ranges::includes(before, present_)) keys.share(returned);

  const auto goes_first = [this](const std::string& other) {
    return other < worker_.server().id && present_.contains(other);
  };
  bool searches = false;
  std::erase_if(absent_, [&](const auto& each) {
    if (worker_.now - each.second.since < server_loss_time) return false;
    if (lost_.size() == lost_servers_max) lost_.pop_front();
    lost_.push_back(each.first);
    searches = searches || std::ranges::none_of(each.second.witnesses, goes_first);
    return true;
  });
  if (!searches) return;
  search_accounts([this](mqtt_store& store) {
    find_abandoned_wills(store, [this](std::string_view owner) { return may_run(owner); });
  });
}

}  // namespace wirebird::mqtt
