#include "dataplane/broker/mqtt/group_copies.hh"

#include "dataplane/broker/mqtt/mqtt_client.hh"

namespace wirebird::broker {

namespace {

constexpr duration group_check_interval = 125ms;
constexpr duration group_balance_time = 10s;
constexpr std::size_t group_hashes_max = 4096;
/// The longest wait for a receipt that is probably under way.
constexpr duration group_receipt_time_max = 7s;

}  // namespace

std::size_t group_copies::held_copy::bytes() const noexcept {
  constexpr std::size_t overhead_bytes = 320;
  return overhead_bytes + sid.size() + subject.size() + packet.size();
}

void group_copies::query_consumer(const response_handler& done) {
  store_.when_free([self = shared_from_this(), done] {
    self->store_.call(
        "CONSUMER.INFO", mqtt::message_stream, {},
        [self, done](const mqtt::api_response& info) { done(info); },
        std::string(mqtt::shared_consumer_prefix).append(self->hash_));
  });
}

void group_copies::find_consumer(const continuation& next) {
  if (has_consumer_.has_value()) return store_.context().soon(next);
  query_consumer([this, next](const mqtt::api_response& info) {
    has_consumer_ = has_consumer_.value_or(!info.failed());
    if (!*has_consumer_) release(store_.context().now);
    next();
  });
}

bool group_copies::on_live(mqtt_session& member, const live_packets& live) {
  const mqtt_context& context = store_.context();
  const std::string sid(live.sid);
  if (!member.uses_group_consumer(sid) && !has_consumer_.value_or(true) && held_.empty())
    return false;
  // Only a member with QoS 1 prevents the deletion of the consumer.
  const bool is_stored = live.copy == stored_copy::certain;
  const bool relies_on_consumer = is_stored && member.has_joined_group(sid);
  const bool is_settled = has_consumer_.value_or(false) && context.now >= consumer_settles_at_;
  const client_state& state = context.state;
  const bool has_room =
      held_bytes_.bytes() < state.rules.max_pending / 2 &&
      state.heap.may_take(state.tenants.charged_heap_bytes(store_.account()), live.bytes.size());
  const unsigned outcomes = outcomes_of(group_receipt::topic_of(live.subject));
  // Without room, a duplicate is better than a loss. An unstored topic need not wait.
  if (!is_stored && (has_room ? outcomes == unpaired && held_.empty() : outcomes != paired))
    return false;
  for (std::string_view rest = live.bytes; !rest.empty();) {
    const auto [packet, payload] = take_live_packet(rest, member.client()->version());
    const auto receipt = group_receipt::of(group_event::live_dropped, live.subject, payload);
    if (relies_on_consumer || !has_room || balance_of(receipt.content) > 0) {
      if (!is_stored) note_outcome(receipt.topic, paired);
      store_.groups.broadcast(hash_, receipt);
      continue;
    }
    held_.push_back({receipt, member.weak_from_this(), sid, std::string(live.subject),
                     std::string(packet), payload.size(), context.now,
                     is_settled ? live.copy : stored_copy::none});
    held_by_content_.emplace(receipt.content, std::prev(held_.end()));
    held_bytes_.set(store_.account().record, held_bytes_.bytes() + held_.back().bytes());
    if (!std::exchange(is_checking_, true)) check_later(stored_copy_lag(0, state.rules));
  }
  return true;
}

void group_copies::on_stored(std::string_view subject, std::string_view payload,
                             bool is_redelivery) {
  const auto event = is_redelivery ? group_event::redelivered : group_event::delivered;
  store_.groups.broadcast(hash_, group_receipt::of(event, subject, payload));
}

void group_copies::on_receipt(const group_receipt& receipt) {
  using enum group_event;
  if (receipt.event == live_dropped) {
    if (--balance_of(receipt.content) == 0) balances_.erase(receipt.content);
    return;
  }
  const mqtt_context& context = store_.context();
  if (!std::exchange(has_consumer_, receipt.event != consumer_deleted).value_or(false))
    consumer_settles_at_ = context.now + stored_copy_lag(0, context.state.rules);
  if (receipt.event != delivered && receipt.event != redelivered) return;
  std::int64_t& balance = balance_of(receipt.content);
  const auto held = held_by_content_.lower_bound(receipt.content);
  const bool is_held = held != held_by_content_.end() && held->first == receipt.content;
  // The first delivery may have been counted, so a redelivery only settles a known live copy.
  if (receipt.event == delivered || is_held || balance < 0) ++balance;
  if (balance == 0) {
    balances_.erase(receipt.content);
  } else if (balance > 0 && is_held) {
    if (held->second->expected == stored_copy::possible) note_outcome(receipt.topic, paired);
    erase(held->second);
    store_.groups.broadcast(hash_, {live_dropped, receipt.topic, receipt.content});
  } else if (balance > 0 && outcomes_of(receipt.topic) == unpaired) {
    outcomes_.erase(receipt.topic);
  }
}

std::int64_t& group_copies::balance_of(std::uint64_t content) {
  const mqtt_context& context = store_.context();
  const duration age = context.now - balances_since_;
  const std::size_t count_max =
      context.state.heap.may_take(heap_bytes(), 0) ? group_hashes_max : 16;
  if (age >= group_balance_time || balances_.size() >= count_max) {
    older_balances_ = std::exchange(balances_, {});
    if (age >= 2 * group_balance_time) older_balances_.clear();
    balances_since_ = context.now;
  }
  balances_.insert(older_balances_.extract(content));
  return balances_[content];
}

unsigned group_copies::outcomes_of(std::uint64_t topic) const {
  const auto found = outcomes_.find(topic);
  return found == outcomes_.end() ? 0 : found->second;
}

void group_copies::note_outcome(std::uint64_t topic, outcome seen) {
  if (outcomes_.contains(topic) || (outcomes_.size() < group_hashes_max &&
                                    store_.context().state.heap.may_take(heap_bytes(), 0)))
    outcomes_[topic] |= seen;
}

void group_copies::erase(position copy) {
  // Copies with equal content leave in their order.
  held_by_content_.erase(held_by_content_.lower_bound(copy->receipt.content));
  held_bytes_.set(store_.account().record, held_bytes_.bytes() - copy->bytes());
  held_.erase(copy);
}

void group_copies::check_later(duration delay) {
  store_.context().after(delay, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check();
  });
}

void group_copies::check() {
  is_checking_ = !held_.empty();
  if (!is_checking_) return;
  const mqtt_context& context = store_.context();
  const instant arrived_by =
      context.now - stored_copy_lag(held_bytes_.bytes(), context.state.rules);
  const duration overdue = arrived_by - held_.front().arrived_at;
  if (overdue < duration::zero()) return check_later(group_check_interval);
  const auto on_info = [this, &context, arrived_by, overdue](const mqtt::api_response& info) {
    if (info.failed() && !info.is_outage()) {
      has_consumer_ = false;
      release(context.now);
    } else if (!info.failed() && mqtt::read_consumer_state(info.json).undelivered == 0) {
      return await_receipts(arrived_by, mqtt::read_consumer_state(info.json).delivered, info);
    }
    check_later(std::clamp<duration>(overdue, group_check_interval, 5s));
  };
  store_.await_writes(mqtt::message_stream, [self = shared_from_this(), on_info](const auto&) {
    self->query_consumer(on_info);
  });
}

void group_copies::await_receipts(instant arrived_by, std::uint64_t sequence,
                                  const mqtt::api_response& info) {
  mqtt_context& context = store_.context();
  const mqtt::consumer_state consumer = mqtt::read_consumer_state(info.json);
  if (!info.failed() && consumer.unacknowledged > 0 && consumer.ack_floor < sequence &&
      context.now < arrived_by + group_receipt_time_max)
    return context.after(group_check_interval, [=, this, self = shared_from_this()] {
      query_consumer([=, this](const auto& next) { await_receipts(arrived_by, sequence, next); });
    });
  context.after(group_check_interval, [arrived_by, self = shared_from_this()] {
    self->store_.context().after_other_workers([arrived_by, self] {
      self->release(arrived_by);
      self->check_later(group_check_interval);
    });
  });
}

void group_copies::release(instant arrived_by) {
  for (; !held_.empty(); erase(held_.begin())) {
    const held_copy& next = held_.front();
    const stored_copy expected = has_consumer_.value_or(false) ? next.expected : stored_copy::none;
    const bool is_forwarded = expected == stored_copy::possible;
    if (next.arrived_at > arrived_by &&
        !(is_forwarded && outcomes_of(next.receipt.topic) == unpaired))
      return;
    // Its receipt is late, unless the stored copy was dropped.
    if (expected == stored_copy::certain && next.arrived_at + group_receipt_time_max > arrived_by)
      return;
    const auto member = next.member.lock();
    mqtt_client* const client = member == nullptr ? nullptr : member->client();
    if (client == nullptr || !client->may_receive(next.sid, next.subject)) {
      store_.context().state.counts.deliveries_refused.add();
      continue;
    }
    if (client->awaits_connack()) return;
    if (is_forwarded) note_outcome(next.receipt.topic, unpaired);
    client->send_message(next.packet, next.payload_bytes);
  }
}

}  // namespace wirebird::broker
