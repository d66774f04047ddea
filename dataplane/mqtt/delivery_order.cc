#include "dataplane/mqtt/delivery_order.hh"

#include "dataplane/base/check.hh"
#include "dataplane/mqtt/consumer_check.hh"
#include "dataplane/mqtt/mqtt_client.hh"

#include <algorithm>
#include <ranges>
#include <utility>

namespace wirebird::mqtt {

namespace {

/// A copy that is under way usually arrives far sooner, so a check after this time is rare.
constexpr duration order_check_delay = 100ms;
constexpr unsigned order_check_doublings_max = 4;
/// Older announcements are replaced by one check for the whole backlog.
constexpr std::size_t announcements_max = 1024;
constexpr std::size_t announcements_in_shortage_max = 16;
/// Messages that wait only for the other consumers seldom need more.
constexpr std::size_t briefly_kept_bytes = std::size_t{32} * 1024;
constexpr std::size_t requested_places_max = 256;

/// Tells the recent messages of one subscription apart, at the same cost for any size. Never 0.
std::uint32_t fingerprint_of(std::string_view subject, std::string_view payload) noexcept {
  constexpr std::size_t end_bytes = 64;
  const std::hash<std::string_view> hash;
  std::size_t sum = (hash(subject) + payload.size()) * 31 + hash(payload.substr(0, end_bytes));
  if (payload.size() > end_bytes) sum = sum * 31 + hash(payload.substr(payload.size() - end_bytes));
  return static_cast<std::uint32_t>(sum % 0x3fffffffU) + 1;
}

}  // namespace

consumer_feed& delivery_order::feed_of(std::string_view sid) {
  auto found = feeds_.find(sid);
  if (found == feeds_.end())
    found = feeds_.emplace(sid, std::make_shared<consumer_feed>(sid)).first;
  return *found->second;
}

void delivery_order::activate(consumer_feed& feed) {
  if (!std::exchange(feed.is_active, true)) active_.push_back(&feed);
}

bool delivery_order::has_started(std::string_view sid) const {
  const auto found = feeds_.find(sid);
  return found != feeds_.end() && found->second->at != consumer_feed::phase::announced;
}

std::size_t delivery_order::count_of(std::string_view sid) const {
  const auto found = feeds_.find(sid);
  return found == feeds_.end() ? 0 : found->second->count_up_to(UINT64_MAX);
}

void delivery_order::start(const std::string& sid, bool resumes) {
  if (has_started(sid)) return;
  consumer_feed& feed = feed_of(sid);
  feed.consumer = record_.consumers.at(sid).name;
  if (!resumes) return listen(feed);
  feed.at = consumer_feed::phase::resuming;
  feed.suspect_loss(0);
  activate(feed);
}

void delivery_order::listen(consumer_feed& feed) {
  if (std::exchange(feed.at, consumer_feed::phase::listening) == consumer_feed::phase::listening)
    return;
  // stop() ends the listener before the feed.
  feed.listener = store_.listen(record_.consumers.at(feed.sid).deliver_subject,
                                [this, &feed](const internal_message& stored, std::string_view) {
                                  on_message(*feed.shared_from_this(), stored);
                                });
}

void delivery_order::recover(continuation done) {
  WIREBIRD_ASSERT(recovered_ == nullptr);
  recovered_ = std::make_shared<continuation>(std::move(done));
  // The answers to the client's packets wait meanwhile.
  session_.after(1s, [this, own = std::weak_ptr(recovered_)] {
    if (recovered_ && recovered_ == own.lock()) session_.when_saved(*std::exchange(recovered_, {}));
  });
  check();
}

void delivery_order::stop(std::string_view sid) {
  const auto found = feeds_.find(sid);
  if (found == feeds_.end()) return;
  consumer_feed& feed = *found->second;
  if (feed.listener != 0) store_.stop_listening(feed.listener);
  store_.turns.end(feed.turn);
  forget_announcements(feed, never);
  if (feed.places) {
    std::vector<std::uint64_t> sequences;
    sequences.reserve(feed.places->size());
    for (const place& each : *feed.places) {
      sequences.push_back(each.sequence);
      uncount(each);
    }
    session_.deliveries.ledger.set_waiting(feed.consumer, std::move(sequences));
  }
  feed.places.reset();
  feed.at = consumer_feed::phase::stopped;
  std::erase(active_, &feed);
  feeds_.erase(found);
  if (client_ != nullptr) session_.deliveries.send_soon();
}

void delivery_order::stop_all() {
  while (!feeds_.empty()) stop(std::string(feeds_.begin()->first));
}

void delivery_order::announce(std::string_view sid, const internal_message& live) {
  consumer_feed& feed = feed_of(sid);
  activate(feed);
  // One consumer has its own order, so this matters only if a second one follows.
  if (feeds_.size() == 1) return void(feed.is_behind = true);
  const std::uint32_t fingerprint = fingerprint_of(live.subject, live.payload);
  if (feed.pair(fingerprint, checked_to_)) return session_.deliveries.send_soon();
  if (announcements_.size() >= announcements_max ||
      (announcements_.size() >= announcements_in_shortage_max &&
       announcements_.size() == announcements_.capacity() && !worker_.has_spare_heap())) {
    --announcements_.front().feed->announced;
    announcements_.front().feed->is_behind = has_dropped_announcement_ = true;
    announcements_.erase(announcements_.begin());
  }
  announcements_.push_back({&feed, fingerprint, worker_.now});
  ++feed.announced;
}

std::uint32_t delivery_order::take_announcement(consumer_feed& feed,
                                                const internal_message& stored) {
  if (feeds_.size() == 1 && feed.announced == 0) return 0;
  const std::uint32_t fingerprint =
      fingerprint_of(stored.subject.substr(message_stream.prefix.size()), stored.payload);
  const auto found = std::ranges::find_if(announcements_, [&](const announcement& each) {
    return each.fingerprint == fingerprint && each.feed == &feed;
  });
  if (found == announcements_.end()) return feeds_.size() == 1 ? 0 : fingerprint;
  announcements_.erase(found);
  --feed.announced;
  if (announcements_.empty() && announcements_.capacity() > announcements_in_shortage_max)
    announcements_.shrink_to_fit();
  return 0;
}

void delivery_order::forget_announcements(consumer_feed& feed, instant before) {
  if (feed.announced == 0) return;
  feed.announced -= std::erase_if(announcements_, [&](const announcement& each) {
    return each.feed == &feed && each.at < before;
  });
}

void delivery_order::on_message(consumer_feed& feed, const internal_message& message) {
  if (!client_->takes_messages()) return session_.stop_deliveries();
  const auto info = read_ack_subject(message.reply);
  if (!info || !message.subject.starts_with(message_stream.prefix)) return;
  if (!session_.consumers.is_permitted(feed.sid)) return stop(feed.sid);
  stored_deliveries& deliveries = session_.deliveries;
  const std::size_t bytes = message.headers.size() + message.payload.size();
  feed.on_delivery(*info);
  activate(feed);
  highest_ = std::max(highest_, info->sequence);
  if (feed.has_turn()) {
    store_.turns.on_message(feed.turn, bytes);
    note_progress(feed);
  }
  if (place* const known = feed.find(info->sequence)) {
    if (known->is_under_way()) note_progress(feed);
    if (known->message == nullptr) keep(*known, message);
    return deliveries.send_queued();
  }
  const bool is_new =
      info->deliveries == 1 || !deliveries.ledger.is_offered(feed.consumer, info->sequence);
  if (is_new && feed.lost > 0 && info->sequence <= feed.lost_to) {
    --feed.lost;
    note_progress(feed);
  }
  place added{.sequence = info->sequence,
              .bytes = static_cast<std::uint32_t>(bytes),
              .fingerprint = (is_new ? take_announcement(feed, message) : 0) & 0x3fffffffU,
              .is_duplicate = info->deliveries > 1};
  stored_offer offer{feed.sid, feed.consumer, session_.consumers.qos_of(feed.sid, info->sequence),
                     message,  *info,         worker_.now};
  if (!deliveries.screen(offer, true)) return deliveries.send_queued();
  if (empty() && !is_unannounced(added) && added.sequence <= find_front().limit &&
      deliveries.free_slots() > 0 && session_.share.admits(bytes))
    return deliveries.add(offer);
  keep(added, message);
  if (!feed.places) feed.extended_at = worker_.now;
  feed.note_ack_subject(message.reply);
  feed.insert(std::move(added));
  activate(feed);
  ++places_;
  store_.turns.change_place_bytes(0, sizeof(place));
  extend_later();
  deliveries.send_queued();
}

/// A kept message only saves a round trip, so many sessions must not fill the heap with them.
void delivery_order::keep(place& own, const internal_message& message) {
  const bool fits = kept_bytes_ + own.bytes <= briefly_kept_bytes
                        ? worker_.has_spare_heap(own.bytes)
                        : kept_bytes_ < worker_.rules.max_pending &&
                              worker_.may_take(3 * committed_heap_bytes(), own.bytes);
  if (!fits && !own.is_requested) return;
  own.message = std::make_unique<kept_message>(message);
  kept_bytes_ += own.message->bytes();
}

void delivery_order::uncount(const place& gone) {
  --places_;
  store_.turns.change_place_bytes(sizeof(place), 0);
  if (gone.message != nullptr) kept_bytes_ -= gone.message->bytes();
  if (gone.is_requested) session_.share.requested_bytes -= gone.bytes;
}

std::size_t delivery_order::forget_missing(consumer_feed& feed, std::uint64_t last) {
  if (!feed.places) return 0;
  const std::size_t count = std::erase_if(*feed.places, [this, last](const place& each) {
    const bool is_gone = each.message == nullptr && each.sequence <= last;
    if (is_gone) uncount(each);
    return is_gone;
  });
  if (feed.places->empty()) feed.places.reset();
  return count;
}

delivery_order::front delivery_order::find_front() {
  front found;
  std::erase_if(active_, [&found](consumer_feed* each) {
    const std::uint64_t limit = each->limit();
    found.limit = std::min(found.limit, limit);
    found.has_loss = found.has_loss || each->has_loss();
    found.awaits_turn = found.awaits_turn || each->at == consumer_feed::phase::starting;
    found.needs_check = found.needs_check || consumer_check::is_due(*each);
    if (each->places && (found.feed == nullptr ||
                         each->places->front().sequence < found.feed->places->front().sequence))
      found.feed = each;
    each->is_active = each->places || limit != UINT64_MAX || each->has_turn();
    return !each->is_active;
  });
  return found;
}

void delivery_order::advance() {
  if (active_.empty() && recovered_ == nullptr) return watch(false);
  stored_deliveries& deliveries = session_.deliveries;
  front next = find_front();
  bool is_waiting = false;
  for (; next.feed != nullptr && deliveries.free_slots() > 0; next = find_front()) {
    const place& first = next.feed->places->front();
    is_waiting = first.sequence > next.limit || is_unannounced(first);
    if (is_waiting || first.message == nullptr ||
        !(first.is_requested || session_.share.admits(first.bytes)))
      break;
    pass_on(*next.feed);
  }
  if (next.feed != nullptr) {
    request_missing(*next.feed);
    const place& first = next.feed->places->front();
    is_waiting = is_waiting || first.is_under_way();
    // The live copy has passed long ago, so there is nothing to wait for.
    if (has_dropped_announcement_ && is_unannounced(first) && !is_checking_) check();
  }
  watch((is_waiting && !next.awaits_turn) || next.needs_check);
  if (recovered_ != nullptr && !next.has_loss)
    session_.soon([this, done = std::exchange(recovered_, {})] { session_.when_saved(*done); });
}

void delivery_order::pass_on(consumer_feed& feed) {
  const place first = std::move(feed.places->front());
  feed.places->pop_front();
  if (feed.places->empty()) feed.places.reset();
  uncount(first);
  note_progress(feed);
  const internal_message message = first.message->view();
  delivery_info info = read_ack_subject(message.reply).value_or(delivery_info());
  if (!first.is_duplicate) info.deliveries = 1;
  stored_offer offer{feed.sid, feed.consumer, session_.consumers.qos_of(feed.sid, info.sequence),
                     message,  info,          feed.extended_at};
  // A reload may have forbidden the subscription. Its messages then stay in the stream.
  if (session_.consumers.is_permitted(feed.sid) && session_.deliveries.screen(offer, false))
    session_.deliveries.add(offer);
}

void delivery_order::request_missing(consumer_feed& feed) {
  const std::size_t slots = session_.deliveries.free_slots();
  std::size_t index = 0;
  std::size_t ahead = 0;
  for (place& each : *feed.places | std::views::take(requested_places_max)) {
    const bool is_due = index++ < slots;
    if (each.is_requested) continue;
    if (!is_due && !worker_.has_spare_heap()) return;
    const bool is_next = index == 1 && is_due && each.message == nullptr;
    if (!(is_next ? session_.share.admits(each.bytes)
                  : session_.share.admits_ahead(ahead, each.bytes, is_due)))
      return;
    if (each.message != nullptr) {
      ahead += each.bytes;
      continue;
    }
    each.is_requested = 1;
    session_.share.requested_bytes += each.bytes;
    store_.send({feed.ack_subject(each.sequence), "-NAK"});
  }
}

/// Otherwise JetStream would repeat all waiting messages after each `ack_wait`.
void delivery_order::extend_later() {
  if (std::exchange(will_extend_, true)) return;
  const auto extend = [this, weak = session_.weak_from_this()] {
    if (weak.expired()) return;
    will_extend_ = false;
    for (consumer_feed* const feed : active_) {
      if (!feed->places) continue;
      for (const place& each : *feed->places)
        store_.send({feed->ack_subject(each.sequence), progress_report});
      feed->extended_at = worker_.now;
    }
    if (!empty()) extend_later();
  };
  worker_.after(std::max<duration>(store_.rules().ack_wait / 3, 10ms), extend);
}

void delivery_order::note_progress(consumer_feed& feed) noexcept {
  waiting_since_ = never;
  idle_checks_ = feed.idle_checks = 0;
}

void delivery_order::on_changed(consumer_feed& feed) {
  activate(feed);
  if (waiting_since_ != never) waiting_since_ = worker_.now;
  session_.deliveries.send_soon();
}

void delivery_order::watch(bool is_waiting) {
  if (!is_waiting) {
    waiting_since_ = never;
    idle_checks_ = 0;
    return;
  }
  waiting_since_ = std::min(waiting_since_, worker_.now);
  if (std::exchange(will_watch_, true)) return;
  session_.after(order_check_delay, [this] {
    will_watch_ = false;
    if (waiting_since_ == never) return;
    if (!is_checking_ && worker_.now - waiting_since_ >= order_check_delay * (1U << idle_checks_)) {
      if (idle_checks_ < order_check_doublings_max) ++idle_checks_;
      waiting_since_ = worker_.now;
      check();
    }
    watch(true);
  });
}

void delivery_order::check() {
  const consumer_feed* const first = find_front().feed;
  const bool checks_all =
      feeds_.size() > 1 &&
      (std::exchange(has_dropped_announcement_, false) || recovered_ != nullptr ||
       (first != nullptr && is_unannounced(first->places->front())));
  // With one consumer, the barrier only tells an outage of JetStream from one of that consumer.
  const auto is_failing = [](const consumer_feed* each) { return each->failing_since != never; };
  if (feeds_.size() <= 1 && std::ranges::none_of(active_, is_failing)) {
    checked_to_ = std::max(checked_to_, highest_);
    return check_consumers(false, {}, highest_);
  }
  is_checking_ = true;
  const auto on_barrier = [this, checks_all, highest = highest_](const api_response& barrier) {
    is_checking_ = false;
    check_consumers(checks_all, barrier, highest);
  };
  session_.when_free([this, on_barrier] {
    store_.await_writes(message_stream, session_.while_connected(on_barrier));
  });
}

/// `highest`: a sequence that the stream had before the barrier.
void delivery_order::check_consumers(bool checks_all, const api_response& barrier,
                                     std::uint64_t highest) {
  if (checks_all) {
    checked_to_ = std::max({checked_to_, highest, last_sequence_in(barrier)});
    for (const auto& [sid, feed] : feeds_) {
      feed->is_behind = true;
      activate(*feed);
    }
  }
  const consumer_feed* const first = find_front().feed;
  const place* const next = first == nullptr ? nullptr : &first->places->front();
  for (consumer_feed* const each : std::vector(active_))
    if (checks_all || consumer_check::is_due(*each) ||
        (next != nullptr &&
         (each->limit() < next->sequence || (each == first && next->is_under_way()))))
      consumer_check::start(session_, *each, highest, !barrier.is_outage());
  session_.deliveries.send_soon();
}

}  // namespace wirebird::mqtt
