#include "dataplane/broker/mqtt/mqtt_service.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/retained_messages.hh"
#include "dataplane/broker/publish/mapped_subject.hh"

namespace wirebird::broker {

namespace {

std::string in_base62(std::span<const std::uint8_t> bytes) {
  constexpr std::string_view digits =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string text;
  for (const std::uint8_t each : bytes) text.push_back(digits[each % digits.size()]);
  return text;
}

}  // namespace

void mqtt_context::after(duration delay, continuation next) {
  if (state.is_shut_down) return;
  later_.emplace(now + delay, std::move(next));
  state.timers.arm(*this, later_.begin()->first);
}

void mqtt_context::after_other_workers(continuation next) {
  if (state.peers.alone()) return soon(std::move(next));
  const std::uint64_t change = state.peers.barriers().next_change();
  state.peers.barriers().request(change);
  when_known(change, next);
}

void mqtt_context::when_known(std::uint64_t change, const continuation& next) {
  if (state.peers.barriers().is_known(change)) return next();
  after(1ms, [=, this] { when_known(change, next); });
}

void mqtt_context::on_timer(instant time) {
  for (; !later_.empty() && later_.begin()->first <= time; later_.erase(later_.begin()))
    soon(std::move(later_.begin()->second));
  if (!later_.empty()) state.timers.arm(*this, later_.begin()->first);
}

void mqtt_context::step(instant time) {
  now = time;
  for (unsigned steps = 1; !soon_.empty(); ++steps) {
    if (steps % stream::policy::untimed_steps == 0 && !state.tasks.has_time())
      return state.tasks.wake(*this);
    std::exchange(soon_.front(), {})();
    soon_.pop_front();
  }
}

std::string mqtt_context::short_hash(std::string_view text) const {
  return in_base62(rules().sha256(text)).substr(0, 8);
}

std::string mqtt_context::unique_name(std::size_t size) {
  std::string seed = state.identity->server_id;
  seed.append(std::to_string(state.peers.self())).append(" ").append(std::to_string(++names_));
  seed.append(" ").append(std::to_string(siphash(state.secret, as_bytes(seed))));
  return in_base62(rules().sha256(seed)).substr(0, size);
}

mqtt_store& mqtt_service::store_of(account_state& account) {
  return stores_.try_emplace(account.id, *this, account).first->second;
}

std::string mqtt_service::mapped(const account_state& account, std::string_view subject) {
  if (const protocol::subject_mapping* const mapping = mapping_for(account, subject))
    subject = state.mapper.apply(*mapping, subject);
  return subject.size() > mqtt::subject_bytes_max ? std::string() : std::string(subject);
}

std::optional<publication> publication_of(message_builder& builder,
                                          const internal_message& message) {
  publication bare;
  bare.item.body = message.payload.data();
  bare.item.total_size = static_cast<std::uint32_t>(message.payload.size());
  bare.item.body_bytes = bare.item.total_size + 2;
  return builder.rebuild(bare, message.subject, message.reply, message.headers);
}

void mqtt_service::publish(client_session& from, const mqtt::message& message,
                           std::string_view reply, std::string_view lines) {
  std::string headers;
  auto made = publication_of(builder_, {message.subject, message.payload,
                                        mqtt::publish_headers(message, headers, lines), reply});
  if (!made) return state.counts.deliveries_no_memory.add();
  std::optional<std::string> queues;
  if (message.flags.qos > 0)
    if (const match_ref plan = state.interest.match(message.subject, from.account().id);
        plan->groups() > 0)
      queues = store_of(from.account()).groups.choose_live_queues(message, *plan);
  from.publish_checked(*made, {queues}, now);
}

void mqtt_service::review(const auth::user_mapping& successors) {
  last_reload_ = successors.weak_from_this().lock();
  soon([this] {
    for (auto& [account, store] : stores_) delete_forbidden_retained(store);
  });
}

void mqtt_service::prepare_shutdown(instant time) {
  now = time;
  ++state.input_drains;
  soon([this] {
    for (auto& [account, store] : stores_) store.absent.prepare_shutdown();
    publish_retained_wills(now + live_input_time_max);
  });
}

/// A will follows the last input of its device, and takes effect before that device can reconnect.
void mqtt_service::publish_retained_wills(instant input_deadline) {
  constexpr std::size_t wills_per_turn = 256;
  is_stopping = is_stopping || state.input_drains <= 1 || now >= input_deadline;
  bool is_finished = is_stopping;
  for (auto& [account, store] : stores_) {
    std::size_t left = is_stopping && !store.is_busy() ? wills_per_turn : 0;
    for (auto each = store.sessions.begin(); each != store.sessions.end() && left > 0; ++each)
      if (mqtt_client* const client = each->second->client())
        if (client->publish_retained_will()) --left;
    is_finished = is_finished && left == wills_per_turn;
  }
  if (is_finished) return delete_clean_consumers();
  after(1ms, [=, this] { publish_retained_wills(input_deadline); });
}

void mqtt_service::delete_clean_consumers() {
  // The last input of other clients may still be meant for these consumers.
  if (state.input_drains > 1) return after(1ms, [this] { delete_clean_consumers(); });
  const auto open = std::make_shared<std::size_t>(1);
  const auto on_deleted = [this, open](const mqtt::api_response&) {
    if (*open > 0 && --*open == 0) --state.input_drains;
  };
  for (auto& [account, each] : stores_) {
    for (const auto& [hash, session] : each.sessions) {
      ++*open;
      session->leave_clean_groups([on_deleted] { on_deleted({}); });
      for (const std::string& name : session->clean_consumers()) {
        ++*open;
        each.when_free([&store = each, on_deleted, name] {
          store.call("CONSUMER.DELETE", mqtt::message_stream, {}, on_deleted, name);
        });
      }
    }
  }
  on_deleted({});
  after(live_input_time_max, [this, open] {
    if (std::exchange(*open, 0) > 0) --state.input_drains;
  });
}

}  // namespace wirebird::broker
