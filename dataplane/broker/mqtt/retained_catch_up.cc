#include "dataplane/broker/mqtt/retained_catch_up.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"

namespace wirebird::broker {

namespace {

/// The time for which a live message may lag behind its retained copy without being repeated.
constexpr duration catch_up_delay = 500ms;
constexpr duration catch_up_delay_max = 4s;
constexpr std::size_t catch_up_keys_max = 100'000;

}  // namespace

void retained_catch_up::prepare(mqtt_session& session) {
  if (!session.store().context().has_links()) return;
  const bool is_running = session.catch_up != nullptr;
  if (!is_running) session.catch_up = std::make_unique<retained_catch_up>(session);
  session.catch_up->delay_ = catch_up_delay;
  if (!is_running) session.catch_up->check_later();
}

void retained_catch_up::add(const std::string& sid, filter added) {
  const mqtt_context& context = session_.store().context();
  added.until = context.now + context.rules().api_timeout;
  filters_[sid] = std::move(added);
}

void retained_catch_up::remember(std::uint64_t key) {
  if (has_forgotten_ || std::exchange(last_known_, key) == key || !known_.insert(key).second)
    return;
  has_forgotten_ = known_.size() > catch_up_keys_max ||
                   !session_.store().context().state.heap.may_take(heap_bytes(), 0);
}

void retained_catch_up::check_later() {
  mqtt_store& store = session_.store();
  const auto on_info = session_.while_connected([this, &store](const mqtt::api_response& info) {
    if (info.is_outage()) return check_later();
    const std::uint64_t last = mqtt::number_at(info.json, "state", "last_seq");
    store.context().after(
        catch_up_delay,
        session_.while_connected([this, last, at = store.context().now] { load(last, at); }));
  });
  const auto check = session_.while_connected(
      [&store, on_info] { store.call("STREAM.INFO", mqtt::retained_stream, {}, on_info); });
  store.context().after(delay_, [&store, check] { store.when_free(check); });
  delay_ = std::min(3 * delay_, catch_up_delay_max);
}

void retained_catch_up::load(std::uint64_t last, instant checked_at) {
  std::vector<std::string> sids;
  std::vector<std::string> patterns;
  std::uint64_t after = last;
  for (const auto& [sid, each] : filters_) {
    if (each.covered >= last) continue;
    sids.push_back(sid);
    patterns.push_back(each.subject);
    after = std::min(after, each.covered);
  }
  if (sids.empty() || has_forgotten_) return finish(last, checked_at);
  const bool has_backlog = !session_.deliveries.ledger.entries().empty();
  const auto send = [=, this](std::size_t index, const mqtt::message& found,
                              std::uint64_t sequence) {
    if (session_.client() == nullptr || !session_.client()->takes_messages() || has_forgotten_)
      return false;
    const auto to = filters_.find(sids[index]);
    if (to == filters_.end() || sequence <= to->second.covered || sequence > last ||
        known_.contains(sequence) || known_.contains(std::hash<std::string>()(found.subject)))
      return true;
    // A consumer with a backlog may still deliver the message.
    if (!has_backlog || to->second.qos == 0 || found.flags.qos == 0)
      session_.deliveries.send_retained(to->first, to->second.qos, found);
    return true;
  };
  const auto on_done = [=, this](const mqtt::api_response& outcome) {
    if (outcome.is_outage()) return check_later();
    finish(last, checked_at);
  };
  session_.store().retained.visit({.patterns = std::move(patterns),
                                   .visit = send,
                                   .done = session_.while_connected(on_done),
                                   .after = after});
}

void retained_catch_up::finish(std::uint64_t last, instant checked_at) {
  for (auto& [sid, each] : filters_) {
    each.covered = std::max(each.covered, last);
    if (each.until <= checked_at) session_.client()->settle(sid);
  }
  std::erase_if(filters_, [=](const auto& each) { return each.second.until <= checked_at; });
  if (!filters_.empty() || session_.is_subscribing()) return check_later();
  session_.catch_up.reset();
}

}  // namespace wirebird::broker
