// Fan-outs that wait for time, for room on a lane, or for the NIC.
#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// The subscribers of a stride that is flushed at once, which still fit the first-level cache.
constexpr std::size_t flushed_steps = 16;

/// Whether so much output of a wide fan-out waits for the NIC that its publisher has to wait too.
/// Thousands of subscribers would fill the memory for output before any one of them lags.
bool outruns_nic(std::span<subscription* const> targets, const memory_budget& memory) noexcept {
  constexpr std::size_t samples = 16;
  const std::size_t bytes_max = memory.shares().output / nic_backlog_fraction;
  if (memory.output_bytes() <= bytes_max || targets.size() < samples) return false;
  std::size_t waiting = 0;
  for (std::size_t i = 0; i < samples; ++i) {
    const subscription& one = *targets[i * targets.size() / samples];
    if (!one.retired && !one.owner->has_policy() &&
        one.owner->waits_for_nic(bytes_max / targets.size()))
      ++waiting;
  }
  return waiting >= samples / 4;
}

}  // namespace

/// No connection can be paused for these. An account may hold as much of the arena's share for
/// output as such fan-outs leave free.
bool fanout::admits_unattended(const publication& message) noexcept {
  const std::size_t held = message.from.account->unattended_bytes;
  if (!with_.is_shut_down && (held == 0 || held + unattended_ < with_.memory_use.shares().output))
    return true;
  with_.counts.import_messages_lost.add(message.item.count);
  return false;
}

[[gnu::noinline]] bool fanout::run(cursor& at, publication& message, destinations& to,
                                   instant now) {
  // A large payload for a single subscriber is not shared.
  if (message.item.is_large() && at.steps + to.own_links.size() > 1)
    static_cast<void>(message.store(with_.messages));
  if (at.waits == waiter::none) at.yields_lanes = message.from.account->unattended_bytes > 0;
  const bool is_behind = at.waits == waiter::connection && holds(*message.from.here);
  // A few links come first, so that other messages for them need not wait for a wide fan-out.
  if (!to.own_links.empty() && may_be_confirmed(at, message) && !is_behind &&
      to.own_links.size() <= narrow_steps && may_append_to_links() && !at.chooses_members()) {
    enter(at, message, now);
    static_cast<void>(send_to_links(at, message, to.own_links));
  }
  if (at.steps <= narrow_steps)
    untimed_ -= static_cast<std::ptrdiff_t>(
        (1 + at.steps + to.own_links.size()) *
        (1 + message.item.bodies_bytes() / stream::policy::bytes_per_delivery));
  // Only the task may flush, because the publisher's transport is still offering its input.
  const bool must_wait =
      at.flushes_strides || is_behind || (!may_append() && follows_confirmed(at, to));
  if ((must_wait && message.store(with_.messages)) || !take_turn(at, message, to, now))
    return !defer(at, message, to);
  if (!at.is_taken) on_not_taken(at, message, now);
  if (untimed_ >= 0) return true;
  untimed_ = stream::policy::untimed_deliveries;
  if (at.waits == waiter::none || !with_.tasks.is_overdue()) return true;
  cursor empty{{.plan = at.plan, .is_taken = true}, at.waits, 0, 0, at.lane};
  return defer(empty, message, to) && at.waits != waiter::lane;
}

[[gnu::noinline]] bool fanout::follows_confirmed(const cursor& at,
                                                 const destinations& to) noexcept {
  if (confirmed_.has_links() && (!to.own_links.empty() || at.chooses_members())) return true;
  return at.done < at.steps && confirmed_.may_reach(at.plan->plain());
}

void fanout::track_confirmed(unfinished& one) noexcept {
  if (may_be_confirmed(one.at, one.message))
    confirmed_.update(one, one.at.done < one.at.steps, !one.to.own_links.empty());
}

bool fanout::yields(publication& message) {
  // Without memory to store the message, it is delivered to all subscribers now.
  return !with_.tasks.has_time() && message.store(with_.messages);
}

bool fanout::take_turn(cursor& at, publication& message, destinations& to, instant now) {
  enter(at, message, now);
  // The subscribers of a stride share one copy of the text.
  while (at.done < at.steps) {
    advance(at, message, to, std::min(at.steps, at.done + narrow_steps));
    if (at.done < at.steps && yields(message)) return false;
  }
  if (!to.empty() && !hand_over(at, message, to)) return false;
  // The publisher waits now, because a full lane would split its next repeated messages. Other
  // publishers may always keep one of the lanes full, so this wait has a limit.
  if (message.item.count > 1 && at.waits == waiter::connection && at.plan->remote_width() > 0 &&
      now - message.received < lane_wait_max &&
      !with_.output.lanes.has_room_for_wide(at.plan->workers()))
    return false;
  if (at.steps <= narrow_steps || at.waits != waiter::connection) return true;
  // Writing a message is far cheaper than sending it, so the publisher pauses for what it has
  // added.
  const auto bytes =
      static_cast<duration::rep>(at.steps * message.item.count * message.item.body_bytes);
  const duration paused = now - message.received;
  if (with_.flushes.is_behind() && paused < bytes * stream::policy::wide_pause_per_byte)
    return false;
  // A link does not wait for the NIC, because it also carries the messages of other publishers.
  return message.from.link != nullptr ||
         paused >= std::min(bytes * nic_pause_per_byte, shared_wait_max) ||
         !outruns_nic(at.plan->plain(), with_.memory_use);
}

void fanout::unfinished::keep_names(std::size_t own_links, std::size_t elsewhere) {
  const auto for_each_name = [&](const auto& visit) {
    if (names.empty()) {
      visit(message.item.subject);
      visit(message.item.reply);
    }
    for (destination& one : std::span(to.own_links).subspan(own_links)) visit(one.group);
    for (destination& one : std::span(to.elsewhere).subspan(elsewhere)) visit(one.group);
  };
  std::size_t bytes = 0;
  for_each_name([&bytes](std::string_view name) { bytes += name.size(); });
  std::vector<char> copies(bytes);
  char* end = copies.data();
  for_each_name([&end](std::string_view& name) {
    const char* const begin = end;
    end = protocol::put(end, name);
    name = {begin, name.size()};
  });
  if (bytes > 0) names.push_back(std::move(copies));
}

[[gnu::noinline]] bool fanout::defer(cursor& at, publication& message, destinations& to) {
  if ((at.done < at.steps || !to.empty()) && !message.store(with_.messages)) {
    to.clear();
    with_.counts.worker_messages_no_memory.add(message.item.count);
    return false;
  }
  if (!runnable_.empty()) runnable_.front().at.flushes_strides = false;
  auto* const kept = new unfinished;
  unfinished_.push_back(*kept);
  kept->message = message.view();
  if (message.from.link != nullptr) kept->message.from.link = &(kept->source = *message.from.link);
  if (message.from.trace != nullptr) ++message.from.trace->unfinished_fanouts;
  if (at.plan != nullptr) kept->plan = match_ref(*at.plan);
  kept->at = at;
  kept->precedes_values = at.precedes_values;
  std::swap(kept->to, to);
  kept->keep_names(0, 0);
  kept->number = with_.interest.next_walk();
  if (at.waits == waiter::connection) {
    if (holds(*message.from.here)) kept->older = last_waiting_;
    last_waiting_ = kept;
    const auto bytes = static_cast<std::uint32_t>(message.item.bodies_bytes());
    if (bytes >= protocol::batch_item::large_size && message.from.link == nullptr &&
        (kept->to.workers != 0 || !kept->to.elsewhere.empty()) &&
        with_.gates.on_stored(message.from.account->id, message.item.subject, bytes))
      kept->gated_bytes = bytes;
  } else if (at.waits == waiter::none) {
    kept->older = std::exchange(message.from.account->last_unattended, kept);
    kept->held_bytes =
        sizeof *kept + std::max(message.stored->block_bytes(), kept->names.front().size());
    unattended_ += kept->held_bytes;
    message.from.account->unattended_bytes += kept->held_bytes;
  }
  with_.counts.fanouts_split.add();
  track_confirmed(*kept);
  if (kept->older != nullptr) kept->older->newer = kept;
  enqueue(*kept);
  return true;
}

void fanout::enqueue(unfinished& one) noexcept {
  one.at.yields_lanes = one.older != nullptr;
  if (one.list_hook<queue_tag>::is_linked()) return;
  if (one.older != nullptr && (one.at.waits != waiter::none || !one.needs_time())) return;
  if (!one.needs_time()) return blocked_.push_back(one);
  runnable_.push_back(one);
  with_.tasks.wake(*this, stream::work_class::input);
}

void fanout::step(instant now) {
  while (!runnable_.empty()) {
    if (runnable_.front().at.flushes_strides && !flush_strides(runnable_.front(), now))
      return with_.tasks.wake(*this, stream::work_class::input);
    if (unfinished& one = runnable_.front(); !resume(one, now) && !one.needs_time())
      enqueue(runnable_.pop_front());
    if (!runnable_.empty() && !with_.tasks.has_time())
      return with_.tasks.wake(*this, stream::work_class::input);
  }
}

[[gnu::noinline]] bool fanout::flush_strides(unfinished& one, instant now) {
  cursor& at = one.at;
  const std::size_t end = at.plan->plain().size();
  const publisher* const from = one.message.from.here;
  const bool is_awaited =
      with_.flushes.has_wide() ||
      (at.done > 0 && from != nullptr && from->is_open() && from->transport()->pending().bytes > 0);
  while (!is_awaited && at.done < end) {
    const bool is_first = at.done == 0;
    enter(at, one.message, now);
    advance(at, one.message, one.to, std::min(end, at.done + flushed_steps));
    with_.output.end();
    with_.flushes.flush_wide(now);
    if (is_first) with_.tasks.preempt();  // so that the first packets leave
    if (is_first || !with_.tasks.has_time()) return false;
  }
  at.flushes_strides = false;
  return true;
}

void fanout::retry_blocked(instant now) {
  intrusive_list<unfinished, queue_tag> tried;
  for (std::size_t n = 1; !blocked_.empty() && (n % narrow_steps != 0 || with_.tasks.has_time());
       ++n)
    if (unfinished& one = blocked_.pop_front(); !resume(one, now)) tried.push_back(one);
  // The worker must not sleep before it has tried all.
  if (!blocked_.empty()) with_.tasks.wake(*this, stream::work_class::input);
  blocked_.splice_back(tried);
}

bool fanout::resume(unfinished& one, instant now) {
  const std::size_t before = one.at.done;
  const std::size_t own_links = one.to.own_links.size();
  const std::size_t elsewhere = one.to.elsewhere.size();
  if (now - one.message.received >= busy_lane_wait_max) one.message.from.is_busy = false;
  if (with_.routes.is_switching()) with_.routes.select_for_fanout(one.number);
  const bool is_finished = take_turn(one.at, one.message, one.to, now);
  if (with_.routes.is_switching()) with_.routes.select_for_fanout(UINT64_MAX);
  with_.output.end();
  track_confirmed(one);
  if (is_finished)
    finish(one, now);
  else if (one.at.done < one.at.steps)  // the lists only grow until the last step sorts them
    one.keep_names(own_links, elsewhere);
  else if (one.at.done != before)
    one.keep_names(0, 0);
  return is_finished;
}

void fanout::finish(unfinished& done, instant now) {
  const publisher_ref& from = done.message.from;
  if (!done.at.is_taken) on_not_taken(done.at, done.message, now);
  if (done.at.waits == waiter::lane) with_.lanes.on_arrived_done(done.at.lane);
  if (last_waiting_ == &done) last_waiting_ = nullptr;
  const auto [older, newer] = static_cast<waiter_chain&>(done);
  if (from.account->last_unattended == &done) from.account->last_unattended = older;
  if (older != nullptr) older->newer = newer;
  if (newer != nullptr) {
    newer->older = older;
    enqueue(static_cast<unfinished&>(*newer));
  } else if (done.at.waits == waiter::connection && from.here != nullptr) {
    from.here->on_fanout_finished(now);
  }
  if (done.gated_bytes != 0) with_.gates.on_sent(from.account->id, done.gated_bytes);
  unattended_ -= done.held_bytes;
  from.account->unattended_bytes -= done.held_bytes;
  if (from.trace != nullptr) --from.trace->unfinished_fanouts;
  delete &done;
  if (with_.routes.is_switching())
    with_.routes.finish_switches(has_unfinished() ? oldest() : UINT64_MAX);
}

void fanout::forget(const publisher& gone) noexcept {
  unfinished_.for_each([&](unfinished& one) {
    if (one.message.from.here == &gone) one.message.from.here = nullptr;
  });
}

}  // namespace wirebird::broker
