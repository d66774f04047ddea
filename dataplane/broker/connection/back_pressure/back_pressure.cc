#include "dataplane/broker/connection/back_pressure/back_pressure.hh"

#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/input/publisher_names.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/types/link_class.hh"

#include <algorithm>
#include <functional>
#include <utility>

namespace wirebird::broker {
namespace {

/// About what a line needs besides its subject and reply.
constexpr std::size_t engine_line_bytes = 16;
/// The messages that the lanes and gates of a sender may add to a full window.
constexpr std::uint64_t far_messages_max = 12;

/// The API, replication, acknowledgements, and deliveries to mirrors and sources.
bool is_engine_traffic(const offered_publishes& next) noexcept {
  for (const std::string_view prefix : {"$JS.", "$JSC.", "$NRG.", "$SYS.", "$MQTT.JSA.", "_R_."})
    if (next.subject.starts_with(prefix)) return true;
  return next.reply.starts_with("$JS.");
}

/// Whether the message has crossed a leaf connection or a gateway.
bool is_far(const publisher_ref& from) noexcept {
  return (from.at_peer & relayed_name_bit) != 0 ||
         (from.at_peer != 0 && from.link != nullptr && from.link->of() != link_class::route);
}

}  // namespace

back_pressure::back_pressure(subscriber& owner, const collaborators& with)
    : owner_(owner), with_(with), stall_(owner, with.timers) {}

back_pressure::~back_pressure() = default;

bool back_pressure::drops(const offered_publishes& next, const publisher_ref& from, instant now) {
  if (owner_.is_engine()) return drops_for_engine(next, from, now);
  if (!drops_instead_of_waiting(from)) return false;
  with_.counts.policy_dropped_msgs.add(next.count);
  with_.counts.policy_dropped_bytes.add(next.bytes);
  return true;
}

/// All streams share the link, so it cannot be closed like a slow consumer. Messages are dropped
/// only if waiting does not bound the output: the engine has stalled, or the publisher cannot wait.
/// Even then each subject may use a part of a reserve, so that only flooded subjects lose messages.
bool back_pressure::drops_for_engine(const offered_publishes& next, const publisher_ref& from,
                                     instant now) {
  const bool is_stalled = alive_for(now) <= duration::zero();
  const bool is_overrun =
      (from.does_not_wait || from.at_peer != 0) && is_engine_output_full(is_stalled);
  const bool is_at_risk = is_overrun || (is_stalled && next.reply.empty());
  if (!is_at_risk || is_engine_traffic(next)) return false;
  if (engine_ == nullptr || output().begin_position() >= engine_->renewed_at)
    engine_ =
        std::make_unique<engine_reserve>(engine_reserve{.renewed_at = output().end_position()});
  const std::uint64_t bytes =
      next.bytes + next.count * (next.subject.size() + next.reply.size() + engine_line_bytes);
  const std::size_t hash = std::hash<std::string_view>()(next.subject);
  std::uint64_t& own = engine_->used_by_subject[hash % engine_->used_by_subject.size()];
  const std::uint64_t reserve = owner_.marks().lag;
  if (own + bytes <= reserve / reserve_fraction && engine_->used + bytes <= reserve) {
    own += bytes;
    engine_->used += bytes;
    return false;
  }
  with_.counts.engine_dropped_msgs.add(next.count);
  if (!std::exchange(engine_->has_dropped, true))
    with_.events.on_client_error(
        owner_.identity(),
        "The storage engine does not keep up: messages to flooded subjects are dropped");
  return true;
}

/// Servers and the storage engine rely on their own messages, so only those of clients are dropped.
bool back_pressure::drops_instead_of_waiting(const publisher_ref& from) const noexcept {
  return with_.rules.no_fast_producer_stall && owner_.terms().link != link_class::none &&
         from.link == nullptr && from.account->id != with_.rules.account_table->system();
}

duration back_pressure::alive_for(instant now) const noexcept {
  const duration most = owner_.patience();
  return owner_.waiting_bytes() == 0 ? most : owner_.waits_since() + most - now;
}

bool back_pressure::is_over_limit() const noexcept {
  std::uint64_t limit = with_.rules.max_pending;
  if (is_waited_for_) limit += owner_.flow().under_way_max(has_paced_link_);
  return output().size() > limit && !owner_.is_engine();
}

/// A site or a region buffers a burst from afar, so such a backlog may take as much memory as stays
/// free beside the messages on their way. Publishers nearby then get the same mark, or they would
/// never have a turn.
std::uint64_t back_pressure::wait_mark() const noexcept {
  const std::uint64_t lag = owner_.marks().lag;
  if (!has_far_publishers_) return lag;
  const std::uint64_t most = marks_for(with_.rules.max_pending, SIZE_MAX).lag;
  if (lag >= most) return lag;
  const std::uint64_t free_bytes = lag * lag_fraction_of_free;
  const std::uint64_t kept = far_messages_max * owner_.flow().limits.max_payload;
  return std::clamp(free_bytes - std::min(free_bytes, kept), lag, most);
}

unsigned back_pressure::level() const noexcept {
  const std::uint64_t mark = wait_mark();
  if (!owner_.lags() || output().size() <= mark) return 0;
  const std::uint64_t lag = owner_.marks().lag;
  // The levels leave half of the room up to the subscriber's limit for what is still under way.
  const std::uint64_t room =
      with_.rules.max_pending / 4 + owner_.flow().under_way_max(has_paced_link_);
  const std::uint64_t step =
      1 + std::min({level_bytes_max, lag / 2, room / 2 / (backlog_levels - 1)});
  return static_cast<unsigned>(
      std::min<std::uint64_t>(1 + (output().size() - mark) / step, backlog_levels));
}

/// A backlog counts before it lags, so that a service takes precedence over the source early.
unsigned back_pressure::wait_level() const noexcept {
  if (owner_.has_policy() || output().size() <= owner_.marks().backlog) return 1;
  return std::clamp(level() + 1, 2U, backlog_levels);
}

bool back_pressure::is_light(const publisher_ref& from, std::uint64_t bytes) {
  return light_.admits(publisher_source(from), bytes,
                       {output().begin_position(), light_burst_bytes, owner_.marks().backlog});
}

bool back_pressure::has_local_waiters() const noexcept {
  for (unsigned each = 0; each < groups_.size(); ++each)
    if (with_.stopped.has_any_for(with_level(owner_.id(), each))) return true;
  return false;
}

void back_pressure::throttle(const publisher_ref& from, std::uint64_t bytes, instant now) {
  on_backlog(now);
  has_paced_link_ = has_paced_link_ || from.at_peer != 0;
  if (owner_.is_engine()) return throttle_for_engine(from, bytes, now);
  if (drops_instead_of_waiting(from)) {
    is_waited_for_ = true;  // so the message that has made it lag may exceed `max_pending`
    return;
  }
  has_far_publishers_ = has_far_publishers_ || is_far(from);
  if (level() == 0) return owner_.check_pending(now);
  pace_.on_lag(output().end_position(), now);
  if (is_light(from, bytes) && (is_waited_for_ || output().size() <= with_.rules.max_pending))
    return owner_.check_pending(now);

  // A link never waits as a publisher, so it is part of no cycle and needs no levels.
  const unsigned from_level =
      owner_.terms().link == link_class::none ? std::min(from.level(), backlog_levels) : 0;
  // A gateway carries the traffic of a whole cluster, so no limit on waits lets it overflow.
  const duration allowed = owner_.terms().link == link_class::gateway
                               ? alive_for(now)
                               : stall_.allow(alive_for(now), from, now);
  // Only a watched message shows its publisher which other subscribers a long wait would starve.
  const laggard self{.subscriber = with_level(owner_.id(), from_level),
                     .rate = pace_.rate(output().begin_position(), now),
                     .offered = pace_.offered(),
                     .wait_max = from.is_watched() ? allowed : std::min(allowed, first_wait_max),
                     .is_here = from.here != nullptr && owner_.terms().link == link_class::none};
  if (alive_for(now) <= duration::zero()) {
    release_publishers();  // which also opens their gates
  } else if (allowed <= duration::zero()) {
    is_waited_for_ = false;
  } else if (level() < from_level && !from.does_not_wait) {
    is_waited_for_ = true;  // from a higher level on
  } else if (request_wait(from, self, bytes, now)) {
    is_waited_for_ = true;
    stall_.on_wait(publisher_wait_meter::cause::backlog, self.wait_max, now);
  } else {
    is_waited_for_ = owner_.is_prompt() || has_local_waiters();
    if (!is_waited_for_) stall_.on_released(publisher_wait_meter::cause::backlog);
  }
  owner_.check_pending(now);
}

bool back_pressure::is_engine_output_full(bool is_stalled) const noexcept {
  const std::uint64_t lag = owner_.marks().lag;
  // Publishers wait from `lag` on, so the limit lies well above it. Half of the free memory stays
  // for the other connections.
  const std::uint64_t half_of_free = lag * lag_fraction_of_free / 2;
  return output().size() > std::min(std::max(with_.rules.max_pending, 2 * lag), half_of_free) +
                               (is_stalled ? 0 : owner_.flow().under_way_max(has_paced_link_));
}

void back_pressure::throttle_for_engine(publisher_ref from, std::uint64_t bytes, instant now) {
  if (is_light(from, bytes)) return;
  duration wait = alive_for(now);
  // What is not dropped must not hold up a client's core traffic while there is room for it.
  if (wait <= duration::zero() && !is_engine_output_full(true)) return;
  if (wait <= duration::zero()) wait = shared_wait_max;
  // No other subscriber can outrun this rate, so a client waits even if others keep up.
  from.does_not_wait = from.link != nullptr && from.at_peer == 0;
  request_wait(from, {owner_.id(), backlog_pace::unlimited, 0, wait}, bytes, now);
}

bool back_pressure::request_wait(const publisher_ref& from, const laggard& self,
                                 std::uint64_t bytes, instant now) {
  waiting_group& group = groups_[level_of(self.subscriber)];
  group.turn_at =
      std::max(group.turn_at, output().begin_position()) + 1 + bytes * lower_level_fraction;
  has_waiters_ = true;
  with_.stopped.on_lag(self.subscriber);
  if (from.at_peer != 0 && from.does_not_wait) return false;
  if (from.here != nullptr) return from.here->wait_for(self, from.at_peer, now);
  if (from.remote == 0) return is_waited_for_;  // this was the publisher's last message
  if (from.does_not_wait) return false;
  group.workers |= std::uint64_t{1} << from.worker;
  with_.elsewhere.stop_publisher({from.remote, from.at_peer, from.worker}, self, now);
  return true;
}

void back_pressure::on_backlog(instant now) {
  pace_.on_backlog(output().begin_position(), output().end_position(), now);
  owner_.on_backlog(now);
}

void back_pressure::owe_pace_to(const publisher_address& one) noexcept {
  uninformed_[(one.connection + one.at_peer % 251) % uninformed_.size()] = one;
  owes_pace_ = true;
}

void back_pressure::on_progress(instant now) {
  if (output().size() > owner_.marks().backlog) {
    pace_.on_progress(output().begin_position(), now);
  } else {
    pace_.on_caught_up(output().begin_position(), now);
    // These publishers may wait for another subscriber by now, and send nothing that would ask.
    if (std::exchange(owes_pace_, false))
      for (const publisher_address& to : std::exchange(uninformed_, {}))
        if (to.connection != 0)
          with_.elsewhere.show_pace(to, owner_.id(), owner_.shown_rate(), now);
  }
  // Our own stack keeps output until it is acknowledged, so that of a busy client is never empty.
  if (longest_silence_ != duration::zero() && owner_.taken_position() >= output().end_position())
    longest_silence_ = {};
  if (!owner_.lags()) has_far_publishers_ = false;
  const unsigned own = level();
  if (own == 0) return release_publishers();
  for (unsigned each = 0; each < groups_.size(); ++each) {
    const bool has_turn = own <= each + 1 && output().begin_position() >= groups_[each].turn_at;
    if (own < each || has_turn) release_group(each);
  }
}

void back_pressure::stop() {
  release_publishers();
  stall_.stop();
}

void back_pressure::release_publishers() {
  is_waited_for_ = false;
  for (unsigned each = 0; has_waiters_; ++each) release_group(each);
}

void back_pressure::release_group(unsigned of_level) {
  const waiting_group group = std::exchange(groups_[of_level], {});
  if (group.turn_at == 0) return;
  const std::uint64_t id = with_level(owner_.id(), of_level);
  with_.stopped.on_caught_up(id);
  if (group.workers != 0) with_.elsewhere.release_publishers(group.workers, id);
  has_waiters_ =
      std::ranges::any_of(groups_, [](const waiting_group& one) { return one.turn_at != 0; });
  if (!has_waiters_) stall_.on_released(publisher_wait_meter::cause::backlog);
}

instant back_pressure::strict_deadline(bool restarts, instant now) {
  if (restarts || owner_.taken_position() >= due_position_) {
    due_position_ = owner_.flushed_position();
    due_at_ = now + owner_.timeouts().write_deadline;
  }
  return due_at_;
}

}  // namespace wirebird::broker
