#include "dataplane/mqtt/consumer_check.hh"

#include "dataplane/mqtt/mqtt_client.hh"

#include <algorithm>
#include <utility>
#include <vector>

namespace wirebird::mqtt {

namespace {

using feed_phase = consumer_feed::phase;

/// A stored copy that has not reached the stream so long after its live copy is not waited for.
constexpr duration announcement_time = 1s;
/// The first idle check only flushes the link, the second asks again, and the third flushes again.
constexpr std::uint8_t idle_check_that_asks = 2;
constexpr std::uint8_t idle_check_that_gives_up = 4;
/// So many sequences get a NAK for each search in the stream.
constexpr std::uint64_t searched_block_size = 64;

}  // namespace

auto consumer_check::guarded(auto next) {
  return session_.while_connected(
      [self = shared_from_this(), call = std::move(next)](const auto&... arguments) {
        if (self->feed_->at != feed_phase::stopped) call(arguments...);
      });
}

void consumer_check::start(mqtt_session& session, consumer_feed& feed, std::uint64_t highest,
                           bool is_stream_up) {
  if (feed.at == feed_phase::starting || std::exchange(feed.is_checked, true)) return;
  feed.has_delivered = false;
  const auto check = std::make_shared<consumer_check>(session, feed);
  const auto on_info = check->guarded([=, own = check.get()](const api_response& info) {
    if (info.is_outage() && !is_stream_up) {
      // The rules of a link may block both requests for good, but they admit the session's writes.
      const auto on_probe =
          [own, failure = api_response{info.error, info.description}](const api_response& probe) {
            own->on_failure(failure, !probe.is_outage());
          };
      return own->store_.await_writes(session_stream, own->guarded(on_probe));
    }
    if (info.failed()) return own->on_failure(info, is_stream_up);
    own->state_ = read_consumer_state(info.json);
    own->on_state(highest);
  });
  const std::string name = session.consumers.name_of(feed.sid);
  if (!name.empty()) return session.store.query(name, on_info);
  session.soon([on_info] { on_info(api_response{api_error::consumer_not_found}); });
}

/// One consumer without a leader must not stop the other filters of the session for ever.
void consumer_check::on_failure(const api_response& response, bool is_stream_up) {
  consumer_feed& feed = *feed_;
  feed.idle_checks = 0;
  if (response.is_outage()) {
    feed.failing_since = is_stream_up ? std::min(feed.failing_since, worker_.now) : worker_.now;
    if (worker_.now - feed.failing_since < election_time_max) return finish();
    client_->report("check a consumer", response);
  }
  give_up();
  feed.may_have_lost = false;
  session_.order.forget_announcements(feed, began_at_);
  if (feed.at == feed_phase::resuming) session_.order.listen(feed);
  finish();
}

std::uint64_t consumer_check::window() const {
  const auto found = record_.consumers.find(feed_->sid);
  const std::uint64_t own = found == record_.consumers.end() ? 0 : found->second.max_ack_pending;
  return own == 0 ? store_.rules().max_ack_pending : own;
}

void consumer_check::on_state(std::uint64_t highest) {
  consumer_feed& feed = *feed_;
  feed.failing_since = never;
  // After a restart of the engine, the consumer may use the numbers of its deliveries again.
  if (feed.at == feed_phase::resuming ||
      (!feed.has_delivered && feed.deliveries > state_.deliveries))
    feed.deliveries = state_.deliveries;
  const bool is_under_way = feed.at == feed_phase::listening && state_.deliveries > feed.deliveries;
  if (feed.deliveries <= state_.deliveries) feed.is_behind = state_.undelivered > 0 || is_under_way;
  if (!feed.is_behind) feed.complete_to = std::max(feed.complete_to, highest);
  session_.order.forget_announcements(feed, began_at_ - announcement_time);
  session_.order.forget_missing(feed, state_.ack_floor);
  if (feed.at == feed_phase::announced) return finish();
  if (feed.at == feed_phase::resuming) return on_resumed();

  const bool is_new_loss = feed.may_have_lost;
  if (feed.has_loss()) count_lost();
  // Later messages may still be under way, and a NAK would double them.
  if (is_new_loss && feed.lost > 0) return repeat_lost(std::min(feed.lost_to, feed.offered_to));
  const bool expects_new = is_under_way || (feed.is_behind && state_.unacknowledged < window());
  if (!expects_new && feed.lost == 0) store_.turns.end(feed.turn);
  if (expects_new || feed.lost > 0 || (feed.places && feed.places->front().is_under_way()))
    return on_idle();
  feed.idle_checks = 0;
  finish();
}

void consumer_check::on_resumed() {
  consumer_feed& feed = *feed_;
  count_lost();
  feed.offered_to = state_.delivered;
  const std::uint64_t burst = std::max(
      state_.unacknowledged, std::min(state_.unacknowledged + state_.undelivered, window()));
  if (burst == 0) {
    session_.order.listen(feed);
    return finish();
  }
  feed.at = feed_phase::starting;
  store_.turns.wait(feed.turn, burst, guarded([this] {
                      if (feed_->lost > 0) return repeat_lost(feed_->lost_to);
                      session_.order.listen(*feed_);
                      finish();
                    }));
  session_.order.on_changed(feed);
}

void consumer_check::on_idle() {
  consumer_feed& feed = *feed_;
  if (++feed.idle_checks >= idle_check_that_gives_up) {
    give_up();
    return finish();
  }
  if (feed.idle_checks != idle_check_that_asks) return confirm();
  // What JetStream had sent before the previous check has arrived by now, or is lost.
  feed.deliveries = std::max(feed.deliveries, state_.deliveries);
  if (feed.places)
    for (const consumer_feed::place& each : *feed.places)
      if (each.is_under_way()) store_.send({feed.ack_subject(each.sequence), "-NAK"});
  feed.lost_after = state_.ack_floor;
  count_lost();
  feed.lost > 0 ? repeat_lost(feed.lost_to) : confirm();
}

/// Acknowledgements that are under way count as lost messages until the next check.
void consumer_check::count_lost() {
  consumer_feed& feed = *feed_;
  const std::size_t known =
      feed.count_up_to(state_.delivered) +
      session_.deliveries.ledger.count_offered(feed.consumer, state_.delivered);
  feed.lost = state_.unacknowledged - std::min<std::uint64_t>(state_.unacknowledged, known);
  feed.lost_to = state_.delivered;
  feed.may_have_lost = false;
}

/// Whatever the consumer still has arrives after `ack_wait` at the latest.
void consumer_check::give_up() {
  consumer_feed& feed = *feed_;
  feed.lost = feed.idle_checks = 0;
  feed.is_behind = false;
  store_.turns.end(feed.turn);
  // A purge may have taken many messages, so the next check counts those that remain.
  if (feed.places && feed.places->front().is_under_way() &&
      session_.order.forget_missing(feed, UINT64_MAX) > 1)
    feed.suspect_loss(state_.ack_floor);
}

/// JetStream tells only the number and the range of the unacknowledged messages. It ignores a NAK
/// for any other message, so each candidate gets one, unless the ledger lists them all.
void consumer_check::repeat_lost(std::uint64_t last) {
  consumer_feed& feed = *feed_;
  const std::uint64_t first = std::max(feed.lost_after, state_.ack_floor) + 1;
  std::vector<std::uint64_t> listed = session_.deliveries.ledger.take_unoffered(feed.consumer);
  std::erase_if(listed, [&](std::uint64_t each) { return each < first || feed.find(each); });
  listen_at_ = store_.deadline();
  if (listed.size() != feed.lost) return search(first, last);
  for (const std::uint64_t each : listed) repeat(each);
  confirm();
}

void consumer_check::repeat(std::uint64_t sequence) {
  if (feed_->find(sequence) == nullptr &&
      !session_.deliveries.ledger.is_offered(feed_->consumer, sequence))
    store_.send({feed_->ack_subject(sequence), "-NAK"});
}

void consumer_check::search(std::uint64_t from, std::uint64_t last) {
  for (std::uint64_t i = 0; i < searched_block_size && from <= last; ++i) repeat(from++);
  if (from > last || feed_->lost == 0) return confirm();
  if (worker_.now >= listen_at_) session_.order.listen(*feed_);
  store_.load_next(message_stream, state_.filter, from,
                   guarded([this, last](const api_response& found) {
                     found.failed() ? confirm() : search(found.message.sequence, last);
                   }));
}

/// A consumer that is listened to would repeat an overdue message at once, and again for its NAK.
void consumer_check::confirm() {
  const auto on_response = guarded([this](const api_response& response) {
    // The permissions of a link may keep this subject from JetStream, which is no outage.
    if (response.error == api_error::timeout) feed_->idle_checks = 0;
    session_.order.listen(*feed_);
    finish();
  });
  // No message has this sequence, so the report changes nothing.
  store_.acknowledge({feed_->ack_subject(INT64_MAX / 2), progress_report}, on_response);
}

void consumer_check::finish() {
  feed_->is_checked = false;
  session_.order.on_changed(*feed_);
}

}  // namespace wirebird::mqtt
