// Subscribers that lag, as their publishers see them.
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/flow/subscriber.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

subscriber_backlog& subscriber::note_backlog(instant now) {
  if (backlog_ == nullptr) backlog_ = std::make_unique<subscriber_backlog>();
  backlog_->pace.on_backlog(output_->begin_position(), output_->end_position(), now);
  return *backlog_;
}

duration subscriber::alive_for(instant now) const noexcept {
  const duration most = timeouts().write_deadline / stopped_fraction_of_deadline;
  return waiting_bytes() == 0 ? most : progress_at_ + most - now;
}

/// Servers and the storage engine rely on their own messages, so only those of clients are dropped.
bool subscriber::drops_messages_of(const publisher_ref& from) const noexcept {
  return flow_.rules.no_fast_producer_stall && lags() && terms_.link != link_class::none &&
         !is_engine() && from.link == nullptr &&
         from.account->id != flow_.rules.account_table->system();
}

void subscriber::throttle_publisher(const publisher_ref& from, instant now) {
  backlog_pace& pace = note_backlog(now).pace;
  if (is_engine()) return throttle_for_engine(from, now);
  if (drops_messages_of(from)) {
    is_waited_for_ = true;  // so the message that has made it lag may exceed `max_pending`
    return;
  }
  pace.on_lag(output_->end_position(), now);
  const duration alive = alive_for(now);
  // Only a watched message shows its publisher which other subscribers a long wait would starve.
  const laggard self{id_, pace.rate(output_->begin_position(), now), pace.offered(),
                     from.is_watched ? alive : std::min(alive, first_wait_max)};
  // Output that its transport was not offered yet does not show a slow subscriber.
  const bool is_prompt = waiting_bytes() <= marks_->backlog;
  is_waited_for_ = alive > duration::zero() &&
                   (is_waited_for(from, self, now) || is_prompt || flow_.stopped.has_any_for(id_));
  check_pending(now);
}

bool subscriber::is_waited_for(const publisher_ref& from, const laggard& self, instant now) {
  flow_.stopped.on_lag(id_);
  if (from.at_peer != 0 && from.does_not_wait) return false;
  if (from.here != nullptr) return from.here->wait_for(self, from.at_peer, now);
  if (from.remote == 0) return is_waited_for_;  // the publisher is gone: this was its last message
  if (from.does_not_wait) return false;
  backlog_->stopped_workers |= std::uint64_t{1} << from.worker;
  flow_.elsewhere->stop_publisher({from.remote, from.at_peer, from.worker}, self, now);
  return true;
}

std::uint64_t subscriber::shown_rate() const noexcept {
  if (is_open() && would_lag(0)) return 0;
  // If the publisher sends more than any subscriber can take, a backlog does not show a slow
  // subscriber: the rate known from before counts until it lags.
  const std::uint64_t known = backlog_ != nullptr ? backlog_->pace.known_rate() : 0;
  return known == 0 && waiting_bytes() <= marks_->backlog ? backlog_pace::unlimited : known;
}

void subscriber::show_pace(const publisher_ref& from, instant now) {
  if (from.here == this || !is_open()) return;
  const std::uint64_t rate = shown_rate();
  if (from.here != nullptr && from.at_peer == 0)
    return from.here->on_delivered_to(id_, rate, 0, now);
  const publisher_address address =
      from.here != nullptr ? publisher_address{from.here->id(), from.at_peer, flow_.worker}
                           : publisher_address{from.remote, from.at_peer, from.worker};
  if (address.connection == 0) return;
  flow_.elsewhere->show_pace(address, id_, rate, now);
  if (rate == 0) note_backlog(now).owe_pace_to(address);
}

/// These publishers may wait for another subscriber by now, and then send nothing that would ask.
void subscriber::show_owed_pace(instant now) {
  if (!std::exchange(backlog_->owes_pace, false)) return;
  for (const publisher_address& each : std::exchange(backlog_->uninformed, {}))
    if (each.connection != 0) flow_.elsewhere->show_pace(each, id_, shown_rate(), now);
}

void subscriber::on_backlog_progress(instant now) {
  const std::uint64_t taken = output_->begin_position();
  if (output_->size() > marks_->backlog) {
    backlog_->pace.on_progress(taken, now);
  } else {
    backlog_->pace.on_caught_up(taken, now);
    show_owed_pace(now);
  }
  if (lags()) return;
  is_waited_for_ = false;
  release_publishers();
}

void subscriber::release_publishers() {
  flow_.stopped.on_caught_up(id_);
  if (const std::uint64_t workers = std::exchange(backlog_->stopped_workers, 0); workers != 0)
    flow_.elsewhere->release_publishers(workers, id_);
}

}  // namespace wirebird::broker
