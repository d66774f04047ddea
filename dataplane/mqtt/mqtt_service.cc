#include "dataplane/mqtt/mqtt_service.hh"

#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

std::string mqtt_rules::short_hash(std::string_view text, std::size_t size) const {
  constexpr std::string_view digits =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string hash;
  for (const std::uint8_t each : sha256(text)) hash.push_back(digits[each % digits.size()]);
  return hash.substr(0, size);
}

std::unique_ptr<broker::mqtt_module> make_service(worker_services& worker) {
  return std::make_unique<mqtt_service>(worker);
}

std::unique_ptr<broker::client_dialect> mqtt_service::accept(
    std::unique_ptr<broker::session_port> port) {
  worker.counts.mqtt_connections.add();
  return std::make_unique<mqtt_client>(*this, std::move(port));
}

mqtt_store& mqtt_service::store_of(accounts::account_id id) {
  return stores_.try_emplace(id, *this, worker.account(id)).first->second;
}

void mqtt_service::on_reload(const auth::user_mapping& users) {
  last_reload = users.weak_from_this().lock();
  for (auto& [account, store] : stores_) store.imports.on_reload();
}

void mqtt_service::prepare_shutdown(duration limit) {
  ++worker.shutdown_holds;
  worker.soon([this, limit] { publish_wills(worker.now + limit, limit); });
}

void mqtt_service::confirm_sessions() {
  if (std::exchange(is_confirming_, true)) return;
  const auto confirm = [this] {
    for (auto& [account, store] : stores_)
      for (const auto& [hash, session] : store.sessions) session->confirm_ownership();
  };
  confirm();
  // The first answers may come from a leader that has not learnt of its successor yet.
  worker.after(election_time_max, [this, confirm] {
    is_confirming_ = false;
    confirm();
  });
}

/// A will follows the last input of its device, and takes effect before that device can reconnect.
void mqtt_service::publish_wills(instant input_deadline, duration limit) {
  constexpr std::size_t wills_per_turn = 256;
  if (!is_stopping && (worker.shutdown_holds <= 1 || worker.now >= input_deadline)) {
    is_stopping = true;
    for (auto& [account, store] : stores_) store.absent.prepare_shutdown();
  }
  bool is_finished = is_stopping;
  for (auto& [account, store] : stores_) {
    std::size_t left = is_stopping && !store.is_busy() ? wills_per_turn : 0;
    for (auto each = store.sessions.begin(); each != store.sessions.end() && left > 0; ++each)
      if (mqtt_client* const client = each->second->client())
        if (client->release_will_for_shutdown()) --left;
    is_finished = is_finished && left == wills_per_turn;
  }
  if (is_finished) return delete_clean_consumers(limit);
  worker.after(1ms, [=, this] { publish_wills(input_deadline, limit); });
}

void mqtt_service::delete_clean_consumers(duration limit) {
  // The last input of other clients may still be meant for these consumers.
  if (worker.shutdown_holds > 1)
    return worker.after(1ms, [this, limit] { delete_clean_consumers(limit); });
  const auto open = std::make_shared<std::size_t>(1);
  const auto on_deleted = [this, open](const auto&...) {
    if (*open > 0 && --*open == 0) --worker.shutdown_holds;
  };
  for (auto& [account, each] : stores_) {
    for (const auto& [hash, session] : each.sessions) {
      ++*open;
      session->groups.prepare_shutdown(on_deleted);
      for (const std::string& name : session->consumers.clean_names()) {
        ++*open;
        each.when_free([&store = each, on_deleted, name] {
          store.call("CONSUMER.DELETE", message_stream, {}, on_deleted, name);
        });
      }
    }
  }
  on_deleted();
  worker.after(limit, [this, open] {
    if (std::exchange(*open, 0) > 0) --worker.shutdown_holds;
  });
}

}  // namespace wirebird::mqtt
