#include "dataplane/mqtt/retained_catch_up.hh"

#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// The time for which a live message may lag behind its retained copy without being repeated.
constexpr duration catch_up_delay = 500ms;
constexpr duration catch_up_delay_max = 4s;

/// A check says nothing about a filter that was added while it ran.
bool was_added_before(const retained_catch_up::filter& one, instant checked_at,
                      const mqtt_rules& rules) noexcept {
  return one.until - rules.api_timeout < checked_at;
}

}  // namespace

void retained_catch_up::prepare(mqtt_session& session) {
  if (!session.worker.has_links()) return;
  const bool is_running = session.catch_up != nullptr;
  if (!is_running) session.catch_up = std::make_unique<retained_catch_up>(session);
  session.catch_up->delay_ = catch_up_delay;
  if (!is_running) session.catch_up->check_later();
}

void retained_catch_up::add(const std::string& sid, filter added) {
  added.until = store_.deadline();
  filters_[sid] = std::move(added);
}

void retained_catch_up::remember(std::uint64_t key) {
  if (has_forgotten_ || std::exchange(last_known_, key) == key || !known_.insert(key).second)
    return;
  if (!budget_.may_grow(store_)) {
    has_forgotten_ = true;
    known_ = decltype(known_)();
    worker_.counts.mqtt_catch_ups_dropped.add();
  }
  budget_.set_entries(store_, known_.size());
}

void retained_catch_up::check_later() {
  const auto on_info = session_.while_connected([this](const api_response& info) {
    if (info.is_outage()) return check_later();
    const std::uint64_t last = number_at(info.json, "state", "last_seq");
    session_.after(catch_up_delay, [this, last, at = worker_.now] { load(last, at); });
  });
  session_.after(delay_, [this, on_info] {
    session_.when_free(
        [this, on_info] { store_.call("STREAM.INFO", retained_stream, {}, on_info); });
  });
  delay_ = std::min(3 * delay_, catch_up_delay_max);
}

void retained_catch_up::load(std::uint64_t last, instant checked_at) {
  std::vector<std::string> sids;
  std::vector<std::string> patterns;
  std::uint64_t after = last;
  for (const auto& [sid, each] : filters_) {
    if (each.covered >= last || !was_added_before(each, checked_at, store_.rules())) continue;
    sids.push_back(sid);
    patterns.push_back(each.subject);
    after = std::min(after, each.covered);
  }
  if (sids.empty() || has_forgotten_) return finish(last, checked_at);
  const bool has_backlog = !session_.deliveries.ledger.entries().empty() || !session_.order.empty();
  const auto send = [=, this](std::size_t index, const mqtt::message& found,
                              std::uint64_t sequence) {
    if (!client_->takes_messages() || has_forgotten_) return false;
    const auto to = filters_.find(sids[index]);
    if (to == filters_.end() || sequence <= to->second.covered || sequence > last ||
        known_.contains(sequence) || known_.contains(std::hash<std::string>()(found.subject)))
      return true;
    // A consumer with a backlog may still deliver the message.
    if (!has_backlog || to->second.has_failed || to->second.qos == 0 || found.flags.qos == 0)
      session_.deliveries.send_retained(to->first, to->second.qos, found, sequence);
    return true;
  };
  const auto on_done = [=, this](const api_response& outcome) {
    if (outcome.is_outage()) return check_later();
    finish(last, checked_at);
  };
  store_.retained.visit({.patterns = std::move(patterns),
                         .visit = session_.while_connected(send),
                         .done = session_.while_connected(on_done),
                         .after = after});
}

void retained_catch_up::finish(std::uint64_t last, instant checked_at) {
  for (auto& [sid, each] : filters_) {
    if (was_added_before(each, checked_at, store_.rules())) {
      each.covered = std::max(each.covered, last);
      each.has_failed = false;
    }
    if (each.until <= checked_at) client_->subscriber.settle(sid);
  }
  std::erase_if(filters_, [=](const auto& each) { return each.second.until <= checked_at; });
  if (!filters_.empty() || session_.job) return check_later();
  session_.catch_up.reset();
}

}  // namespace wirebird::mqtt
