#include "dataplane/mqtt/copy_matcher.hh"

#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

/// The time that a stored copy may take to reach JetStream on a fast line.
constexpr duration copy_lag_min = 500ms;
constexpr duration copy_check_interval = 125ms;
/// A balance lives for one or two such periods, far longer than its other copy usually takes.
constexpr duration copy_balance_time = 15s;
constexpr std::size_t copy_balances_min = 16;
/// The outcomes are a cache: the copies of a topic that it lacks are held and compared.
constexpr std::size_t copy_outcomes_max = 4096;
/// The longest wait for a stored copy that JetStream has sent, or for its receipt.
constexpr duration copy_transit_max = 7s;

}  // namespace

void copy_matcher::find_consumer(const continuation& next) {
  if (has_consumer_.has_value()) return worker_.soon(next);
  store_.query(std::string(shared_consumer_prefix) + group_,
               [this, self = shared_from_this(), next](const api_response& info) {
                 has_consumer_ = has_consumer_.value_or(!info.failed());
                 if (!*has_consumer_) release(worker_.now);
                 next();
               });
}

/// The receipts of a group go to other servers, so its hashes have to be the same everywhere.
copy_receipt copy_matcher::receipt_of(copy_event event,
                                      const internal_message& message) const noexcept {
  if (!group_.empty()) return copy_receipt::of(event, message);
  const std::hash<std::string_view> hash;
  return {event, hash(message.subject), hash(message.subject) * 31 + hash(message.payload)};
}

bool copy_matcher::hold(mqtt_session& receiver, stored_copy copy, const internal_message& message) {
  if (!may_have_consumer() && held_.empty() && !receiver.groups.uses_consumer(sid_)) return false;
  const copy_receipt receipt = receipt_of(copy_event::live_dropped, message);
  const bool has_room = held_bytes_.bytes() < worker_.rules.max_pending / 2 &&
                        worker_.may_take(store_.account.charged_bytes(), message.payload.size());
  if (!has_room) worker_.counts.mqtt_copy_checks_dropped.add();
  // Without room, a duplicate is better than a loss. An unstored topic need not wait.
  if (const unsigned outcomes = outcomes_of(receipt.topic);
      copy == stored_copy::possible &&
      (has_room ? outcomes == unpaired && held_.empty() : outcomes != paired))
    return false;
  if (!has_room || balance_of(receipt.content) > 0) {
    drop(receipt, copy, held_.end());
    return true;
  }
  const bool is_settled =
      may_have_consumer() && !receiver.job && worker_.now >= consumer_settles_at_;
  held_.push_back({receipt, receiver.weak_from_this(), kept_message(message), worker_.now,
                   is_settled ? copy : stored_copy::none});
  held_by_content_.emplace(receipt.content, std::prev(held_.end()));
  store_.account.charge(held_bytes_, held_bytes_.bytes() + held_.back().message.bytes());
  if (!std::exchange(is_checking_, true)) check_later(copy_lag_min);
  return true;
}

void copy_matcher::drop(const copy_receipt& receipt, stored_copy expected, position end) {
  if (expected == stored_copy::possible) outcomes_of(receipt.topic, paired);
  const copy_receipt dropped{copy_event::live_dropped, receipt.topic, receipt.content};
  if (!group_.empty()) return store_.groups.broadcast(group_, dropped);
  // The consumer has delivered this message, so those from before the consumer must not follow it.
  for (auto each = held_.begin(); each != end && each->expected == stored_copy::none;)
    each = each->receipt.topic == receipt.topic ? erase(each) : std::next(each);
  on_receipt(dropped);
}

void copy_matcher::on_receipt(const copy_receipt& receipt) {
  using enum copy_event;
  if (receipt.event == live_dropped) {
    if (--balance_of(receipt.content) == 0) balances_.erase(receipt.content);
    return;
  }
  if (!std::exchange(has_consumer_, receipt.event != consumer_deleted).value_or(false) &&
      (receipt.event == consumer_created || !group_.empty()))
    consumer_settles_at_ = worker_.now + copy_lag_min;
  if (receipt.event != delivered && receipt.event != redelivered) return;
  std::int64_t& balance = balance_of(receipt.content);
  const auto held = held_by_content_.lower_bound(receipt.content);
  const bool is_held = held != held_by_content_.end() && held->first == receipt.content;
  // The first delivery may have been counted, so a redelivery only settles a known live copy.
  if (receipt.event == delivered || is_held || balance < 0) ++balance;
  if (balance == 0) {
    balances_.erase(receipt.content);
  } else if (balance > 0 && is_held) {
    const stored_copy expected = held->second->expected;
    drop(receipt, expected, erase(held->second));
  } else if (balance > 0 && outcomes_of(receipt.topic) == unpaired) {
    outcomes_.erase(receipt.topic);
  }
}

void copy_matcher::age_balances() {
  const duration age = worker_.now - balances_since_;
  // In a shortage each generation has half the size of the last, so the newest balances stay.
  const bool is_short =
      age < copy_balance_time &&
      balances_.size() >= std::max(copy_balances_min, older_balances_.size() / 2) &&
      !budget_.may_grow(store_);
  if (is_short) worker_.counts.mqtt_copy_checks_dropped.add(older_balances_.size());
  if (is_short || age >= copy_balance_time) {
    older_balances_ = std::exchange(balances_, {});
    if (age >= 2 * copy_balance_time) older_balances_ = decltype(balances_)();
    balances_since_ = worker_.now;
  }
  budget_.set_entries(store_, balances_.size() + older_balances_.size());
  // An idle subscription has to return its memory too.
  if (!budget_.is_charged() || std::exchange(will_age_, true)) return;
  worker_.after(copy_balance_time, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->will_age_ = false;
      self->age_balances();
    }
  });
}

std::int64_t& copy_matcher::balance_of(std::uint64_t content) {
  age_balances();
  balances_.insert(older_balances_.extract(content));
  return balances_[content];
}

unsigned copy_matcher::outcomes_of(std::uint64_t topic, unsigned added) {
  if (const auto found = outcomes_.find(topic); found != outcomes_.end())
    return found->second |= added;
  if (added != 0 && outcomes_.size() < copy_outcomes_max && worker_.has_spare_heap())
    outcomes_[topic] = added;
  return added;
}

copy_matcher::position copy_matcher::erase(position copy) {
  // Copies with equal content leave in their order.
  held_by_content_.erase(held_by_content_.lower_bound(copy->receipt.content));
  store_.account.charge(held_bytes_, held_bytes_.bytes() - copy->message.bytes());
  return held_.erase(copy);
}

void copy_matcher::check_later(duration delay) {
  worker_.after(delay, [this, self = shared_from_this()] {
    is_checking_ = !held_.empty();
    if (!is_checking_) return;
    // On a slow line, the stored copies follow the live copies that are waiting here.
    // They get 8 us for each byte, the time at 1 Mbit/s. This extra wait ends well before hold()
    // runs out of room at half of `max_pending`.
    const std::size_t bytes = held_bytes_.bytes();
    const auto in_line = static_cast<int>(bytes < worker_.rules.max_pending / 8 ? bytes : 0);
    const instant arrived_by = worker_.now - std::min<duration>(copy_lag_min + in_line * 8us, 5s);
    if (held_.front().arrived_at > arrived_by) return check_later(copy_check_interval);
    const auto receiver = held_.front().receiver.lock();
    std::string consumer = std::string(shared_consumer_prefix) + group_;
    if (group_.empty()) consumer = receiver == nullptr ? "" : receiver->consumers.name_of(sid_);
    if (consumer.empty()) {
      release(worker_.now);
      return check_later(copy_check_interval);
    }
    store_.await_writes(message_stream, [self, consumer, arrived_by](const auto&) {
      self->check(consumer, arrived_by, UINT64_MAX);
    });
  });
}

/// `delivered`: the last sequence of the consumer when it had nothing more to send, once known.
void copy_matcher::check(const std::string& consumer, instant arrived_by, std::uint64_t delivered) {
  store_.query(consumer, [=, this, self = shared_from_this()](const api_response& info) {
    const consumer_state state = read_consumer_state(info.json);
    if (is_group_left_) discard_copies_of_ended_sessions();
    if (held_.empty()) return check_later(copy_check_interval);
    // A consumer with a long backlog is asked less often.
    if (info.is_outage() || (delivered == UINT64_MAX && state.undelivered > 0))
      return check_later(
          std::clamp<duration>(arrived_by - held_.front().arrived_at, copy_check_interval, 5s));
    if (info.failed() && !group_.empty()) has_consumer_ = false;
    const auto receiver = held_.front().receiver.lock();
    const std::uint64_t last = std::min(delivered, state.delivered);
    const bool is_in_transit =
        state.unacknowledged > (receiver == nullptr
                                    ? 0
                                    : receiver->deliveries.ledger.count_of(consumer) +
                                          receiver->order.count_of(sid_)) &&
        state.ack_floor < last && worker_.now < arrived_by + copy_transit_max;
    worker_.after(copy_check_interval, [=, this, kept = self] {
      if (is_in_transit) return check(consumer, arrived_by, last);
      worker_.after_other_workers([kept, arrived_by] {
        kept->release(kept->may_have_consumer() ? arrived_by : kept->worker_.now);
        kept->check_later(copy_check_interval);
      });
    });
  });
}

/// The consumer keeps its backlog for as long as the other members are offline.
void copy_matcher::discard_copies_of_ended_sessions() {
  for (; !held_.empty() && held_.front().receiver.expired(); erase(held_.begin()))
    worker_.counts.deliveries_refused.add();
}

void copy_matcher::release(instant arrived_by) {
  for (; !held_.empty(); erase(held_.begin())) {
    const held_copy& next = held_.front();
    const stored_copy expected = may_have_consumer() ? next.expected : stored_copy::none;
    // Later messages of an unstored topic are not held, and must not overtake these.
    if (next.arrived_at > arrived_by && outcomes_of(next.receipt.topic) != unpaired) return;
    // Its receipt is late, unless the stored copy was dropped.
    if (expected == stored_copy::certain && next.arrived_at + copy_transit_max > arrived_by) return;
    const auto receiver = next.receiver.lock();
    mqtt_client* const client = receiver == nullptr ? nullptr : receiver->client();
    if (client != nullptr && receiver->job) return;
    if (expected == stored_copy::possible) outcomes_of(next.receipt.topic, unpaired);
    if (client != nullptr && client->subscriber.may_receive(sid_, next.message.subject))
      client->subscriber.send_live(sid_, next.message.view());
    else
      worker_.counts.deliveries_refused.add();
  }
}

}  // namespace wirebird::mqtt
