#include "dataplane/broker/mqtt/live_copies.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

namespace {

constexpr duration copy_lag_min = 500ms;
constexpr duration copy_lag_per_byte = std::chrono::microseconds(8);
constexpr duration copy_lag_max = 5s;
constexpr duration copy_balance_time = 30s;
constexpr std::size_t copy_hashes_max = 4096;
/// About what a held copy needs beside its texts.
constexpr std::size_t held_copy_bytes = 256;

std::size_t extend_hash(std::size_t hash, std::string_view text) noexcept {
  return hash * 31 + std::hash<std::string_view>()(text);
}

std::size_t topic_hash(std::string_view sid, std::string_view subject) noexcept {
  return extend_hash(extend_hash(0, sid), subject);
}

/// Each copy of a Sparkplug B death gets a timestamp of its own.
std::size_t content_hash(std::size_t topic, std::string_view subject,
                         std::string_view payload) noexcept {
  return mqtt::sparkplug_kind_of(subject) == mqtt::sparkplug_kind::death
             ? topic
             : extend_hash(topic, payload);
}

}  // namespace

duration stored_copy_lag(std::size_t held_bytes, const options& rules) noexcept {
  if (held_bytes >= rules.max_pending / 8) return copy_lag_min;
  return std::min(copy_lag_min + copy_lag_per_byte * static_cast<std::int64_t>(held_bytes),
                  copy_lag_max);
}

mqtt_context& live_copies::context() const noexcept {
  return session_.store().context();
}

void live_copies::on_consumer_started() noexcept {
  consumers_settle_at_ = context().now + copy_lag_min;
}

void live_copies::on_history_lost() noexcept {
  history_complete_at_ = context().now + copy_lag_max;
}

live_packet take_live_packet(std::string_view& rest, mqtt::version version) noexcept {
  const mqtt::fixed_header header = mqtt::read_fixed_header(rest);
  const std::string_view packet = rest.substr(0, header.packet_size());
  rest.remove_prefix(packet.size());
  return {packet, mqtt::read_publish(0, packet.substr(header.size), version).payload};
}

bool live_copies::on_live(const live_packets& live) {
  const instant now = context().now;
  const std::size_t topic = topic_hash(live.sid, live.subject);
  // With QoS 2, a duplicate is worse than the loss of a delivery with QoS 0.
  const bool relies_on_consumer =
      live.copy == stored_copy::certain || (live.published_qos == 2 && now < history_complete_at_);
  if (const auto known = unstored_.find(topic);
      !relies_on_consumer && known != unstored_.end() && (known->second & live.published_qos) != 0)
    return false;
  for (std::string_view rest = live.bytes; !rest.empty();) {
    const auto [packet, payload] = take_live_packet(rest, session_.client()->version());
    const std::size_t content = content_hash(topic, live.subject, payload);
    const bool is_paired = stored_ahead(content) > 0;
    if (is_paired && !relies_on_consumer) drop_outdated(topic, held_.end());
    if (relies_on_consumer || is_paired ||
        !hold({topic, content, std::string(live.sid), std::string(live.subject),
               std::string(packet), payload.size(), live.published_qos, now,
               session_.is_subscribing() || now < consumers_settle_at_}))
      adjust(content, -1);
  }
  return true;
}

void live_copies::on_stored(std::string_view sid, std::string_view subject,
                            std::string_view payload) {
  ++stored_count_;
  const std::size_t topic = topic_hash(sid, subject);
  const std::size_t content = content_hash(topic, subject, payload);
  if (stored_ahead(content) < 0) return adjust(content, 1);
  unstored_.erase(topic);
  const auto found = held_by_content_.lower_bound(content);
  if (found == held_by_content_.end() || found->first != content) return adjust(content, 1);
  drop_outdated(topic, erase(found->second));
}

std::int64_t live_copies::stored_ahead(std::size_t content) const {
  const auto found = balances_.find(content);
  return found == balances_.end() ? 0 : found->second.stored_ahead;
}

void live_copies::adjust(std::size_t content, std::int64_t change) {
  const auto [entry, is_added] = balances_.try_emplace(content);
  entry->second = {entry->second.stored_ahead + change, context().now};
  const bool overflows = is_added && (balances_.size() > copy_hashes_max ||
                                      !context().state.heap.may_take(heap_bytes(), 0));
  if (overflows && change > 0) on_history_lost();
  if (overflows || entry->second.stored_ahead == 0) balances_.erase(entry);
  expire_later();
}

/// The messages that were stored while the client was absent have no live copies.
void live_copies::expire_later() {
  if (balances_.empty() || std::exchange(will_expire_, true)) return;
  context().after(copy_lag_max, [this, alive = session_.weak_from_this()] {
    if (alive.expired()) return;
    std::erase_if(balances_, [this](const auto& each) {
      return context().now - each.second.changed_at >= copy_balance_time;
    });
    will_expire_ = false;
    expire_later();
  });
}

bool live_copies::hold(held_copy copy) {
  const client_state& state = context().state;
  const std::size_t bytes = copy.packet.size();
  if (held_bytes_ + held_.size() * held_copy_bytes >= state.rules.max_pending / 2 ||
      !state.heap.may_take(heap_bytes(), bytes)) {
    ++overflows_;
    return false;
  }
  held_bytes_ += bytes;
  const auto added = held_.insert(held_.end(), std::move(copy));
  held_by_content_.emplace(added->content, added);
  if (!std::exchange(is_checking_, true)) check_later(copy_lag_min);
  return true;
}

live_copies::position live_copies::erase(position copy) {
  auto entry = held_by_content_.lower_bound(copy->content);
  while (entry->second != copy) ++entry;
  held_by_content_.erase(entry);
  held_bytes_ -= copy->packet.size();
  return held_.erase(copy);
}

/// A forwarded message of this topic has come through the consumer. Messages from before the
/// consumer must not follow it.
void live_copies::drop_outdated(std::size_t topic, position end) {
  for (auto each = held_.begin(); each != end && each->may_precede_consumer;)
    each = each->topic == topic ? erase(each) : std::next(each);
}

void live_copies::check_later(duration delay) {
  context().after(delay, session_.while_connected([this] {
    session_.store().when_free(session_.while_connected([this] { check(); }));
  }));
}

void live_copies::check() {
  is_checking_ = !held_.empty();
  if (!is_checking_) {
    overflows_ = 0;
    return;
  }
  duration lag = copy_lag_min;
  if (held_bytes_ + held_.size() * held_copy_bytes < context().state.rules.max_pending / 8)
    lag = stored_copy_lag(held_bytes_, context().state.rules);
  const instant arrived_by = context().now - lag;
  std::set<std::string> sids;
  for (auto each = held_.begin(); each != held_.end() && each->arrived_at <= arrived_by; ++each)
    sids.insert(each->sid);
  if (sids.empty() || session_.is_subscribing()) return check_later(copy_lag_min / 4);
  // A consumer with a long backlog is asked less often.
  const duration pause =
      std::clamp(arrived_by - held_.front().arrived_at, copy_lag_min / 4, copy_lag_max);
  const auto done = [this, pause, open = std::make_shared<std::size_t>(sids.size())] {
    if (--*open == 0) check_later(pause);
  };
  session_.store().await_writes(mqtt::message_stream,
                                session_.while_connected([=, this](const mqtt::api_response&) {
                                  for (const std::string& sid : sids)
                                    check_consumer(sid, arrived_by, done);
                                }));
}

void live_copies::check_consumer(const std::string& sid, instant arrived_by,
                                 const continuation& done) {
  const std::string name = session_.consumer_of(sid);
  if (name.empty()) {
    release(sid, arrived_by);
    return done();
  }
  const auto received = static_cast<std::uint64_t>(
      std::ranges::count_if(session_.deliveries.ledger.entries(),
                            [&](const auto& each) { return each.second.consumer == name; }));
  const auto on_info = [=, this, before = stored_count_](const mqtt::api_response& info) {
    const mqtt::consumer_state consumer = mqtt::read_consumer_state(info.json);
    if (!info.is_outage() && consumer.undelivered == 0 &&
        consumer.unacknowledged <= received + stored_count_ - before)
      release(sid, arrived_by);
    done();
  };
  session_.store().call("CONSUMER.INFO", mqtt::message_stream, {},
                        session_.while_connected(on_info), name);
}

void live_copies::release(const std::string& sid, instant arrived_by) {
  if (session_.is_subscribing()) return;
  for (auto each = held_.begin(); each != held_.end() && session_.client() != nullptr;) {
    // Later messages of an unstored topic are not held, and must not overtake these.
    if (each->sid != sid || (each->arrived_at > arrived_by && !unstored_.contains(each->topic))) {
      ++each;
      continue;
    }
    if (!each->may_precede_consumer && unstored_.size() < copy_hashes_max)
      unstored_[each->topic] |= each->published_qos;
    context().state.counts.deliveries_no_memory.add(std::exchange(overflows_, 0));
    if (session_.catch_up != nullptr) session_.catch_up->on_delivered(each->subject);
    if (session_.client()->may_receive(sid, each->subject))
      session_.client()->send_message(each->packet, each->payload_bytes);
    each = erase(each);
  }
}

}  // namespace wirebird::broker
