// Fan-outs that wait for time, or for room on a lane.
#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/trace/message_trace.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

bool fanout::admits_unattended(const publication& message) noexcept {
  const std::size_t held = message.from.account->unattended_places;
  if (!flow_.is_shut_down && (held == 0 || held + unattended_ < unattended_fanouts_max))
    return true;
  flow_.counts.import_messages_lost.add(message.item.count);
  return false;
}

[[gnu::noinline]] bool fanout::run(cursor& at, publication& message, destinations& to,
                                   instant now) {
  // A large payload for a single subscriber is not shared.
  if (message.item.is_large() && at.steps + to.own_links.size() > 1)
    static_cast<void>(message.store(flow_));
  if (at.waits == waiter::none) at.yields_lanes = message.from.account->unattended_places > 0;
  const bool is_behind = at.waits == waiter::connection && holds(*message.from.here);
  // A few links come first, so that other messages for them need not wait for a wide fan-out.
  if (!to.own_links.empty() && may_be_confirmed(at, message) && !is_behind &&
      to.own_links.size() <= narrow_steps && may_append_to_links() && !at.chooses_members()) {
    enter(at, message, now);
    static_cast<void>(send_to_links(at, message, to.own_links));
  }
  const bool must_wait = is_behind || (!may_append() && follows_confirmed(at, to));
  if ((must_wait && message.store(flow_)) || !take_turn(at, message, to, now))
    return !defer(at, message, to);
  if (!at.is_taken) on_not_taken(at, message, now);
  return true;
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
  if (tasks_.has_time() || !message.store(flow_)) return false;
  tasks_.wake(*this, stream::work_class::input);
  return true;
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
  constexpr duration lane_wait_max = 10 * busy_wait_max;
  if (message.item.count > 1 && at.waits == waiter::connection && at.plan->remote_width() > 0 &&
      now - message.received < lane_wait_max &&
      !output_.lanes.has_room_for_wide(at.plan->workers()) && message.store(flow_))
    return false;
  if (at.steps <= narrow_steps || at.waits != waiter::connection || !flow_.flushes.is_behind())
    return true;
  // Sharing a text is far cheaper than sending it, so the publisher waits for the flushes.
  const auto bytes =
      static_cast<duration::rep>(at.steps * message.item.count * message.item.body_bytes);
  return now - message.received >= bytes * stream::policy::wide_pause_per_byte ||
         !message.store(flow_);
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
  if (!message.store(flow_)) {
    to.clear();
    flow_.counts.worker_messages_no_memory.add(message.item.count);
    return false;
  }
  std::unique_ptr<unfinished> kept;
  if (idle_.empty()) {
    kept = std::make_unique<unfinished>();
  } else {
    kept = std::move(idle_.back());
    idle_.pop_back();
  }
  kept->message = message.view();
  if (message.from.link != nullptr) kept->message.from.link = &(kept->source = *message.from.link);
  if (message.from.trace != nullptr) ++message.from.trace->unfinished_fanouts;
  if (at.plan != nullptr) kept->plan = match_ref(*at.plan);
  kept->at = at;
  std::swap(kept->to, to);
  kept->keep_names(0, 0);
  kept->number = interest_.next_walk();
  if (at.waits == waiter::connection) last_waiting_ = message.from.here;
  if (at.waits == waiter::none) {
    // All places together stand for the arena's share for output.
    const std::size_t place_bytes =
        std::max<std::size_t>(flow_.memory_use.shares().output / unattended_fanouts_max, 1);
    const std::size_t bytes = std::max(message.stored->block_bytes(), kept->names.front().size());
    kept->places = (bytes + place_bytes - 1) / place_bytes;
    unattended_ += kept->places;
    message.from.account->unattended_places += kept->places;
  }
  flow_.counts.fanouts_split.add();
  track_confirmed(*kept);
  unfinished_.push_back(*kept.release());
  return true;
}

void fanout::recycle(unfinished& done) noexcept {
  std::unique_ptr<unfinished> owned(&done);
  unattended_ -= done.places;
  done.message.from.account->unattended_places -= std::exchange(done.places, 0);
  if (message_trace* const trace = done.message.from.trace) --trace->unfinished_fanouts;
  done.message = {};
  done.plan = {};
  done.to.clear();
  done.names.clear();
  if (idle_.size() < idle_max) idle_.push_back(std::move(owned));
}

void fanout::resume(bool has_time, instant now) {
  intrusive_list<unfinished, unfinished_tag> waiting;
  waiting.splice_back(unfinished_);
  // The fan-outs of one connection stand side by side, because it was paused after them.
  const auto connection_of = [](const unfinished& one) {
    return one.at.waits == waiter::connection ? one.message.from.here : nullptr;
  };
  const publisher* blocked = nullptr;
  ++passes_;
  while (!waiting.empty()) {
    unfinished& one = waiting.pop_front();
    publisher* const connection = connection_of(one);
    const bool is_unattended = one.at.waits == waiter::none;
    account_state* const account = one.message.from.account;
    one.at.yields_lanes = is_unattended && account->blocked_in_pass == passes_;
    const bool is_behind = connection != nullptr && connection == blocked;
    const std::size_t before = one.at.done;
    const std::size_t own_links = one.to.own_links.size();
    const std::size_t elsewhere = one.to.elsewhere.size();
    if (now - one.message.received >= busy_wait_max) one.message.from.is_busy = false;
    const bool needs_time = one.at.done < one.at.steps || own_links > 0;
    const bool may_run = !is_behind && (has_time || !needs_time);
    if (!is_behind && !may_run) tasks_.wake(*this, stream::work_class::input);
    const bool is_finished = may_run && take_turn(one.at, one.message, one.to, now);
    if (may_run && needs_time) has_time = tasks_.has_time();
    output_.end();
    if (may_run && needs_time) track_confirmed(one);
    if (!is_finished) {
      // The lists only grow until the last step; then they are sorted.
      if (one.at.done < one.at.steps)
        one.keep_names(own_links, elsewhere);
      else if (one.at.done != before)
        one.keep_names(0, 0);
      blocked = connection;
      if (is_unattended) account->blocked_in_pass = passes_;
      unfinished_.push_back(one);
      continue;
    }
    if (!one.at.is_taken) on_not_taken(one.at, one.message, now);
    if (one.at.waits == waiter::lane) lanes_.on_arrived_done(one.at.lane);
    if (connection != nullptr &&
        (waiting.empty() || connection_of(waiting.front()) != connection)) {
      if (holds(*connection)) last_waiting_ = nullptr;
      connection->on_fanout_finished(now);
    }
    recycle(one);
  }
}

void fanout::forget(const publisher& gone) noexcept {
  if (holds(gone)) last_waiting_ = nullptr;
  unfinished_.for_each([&](unfinished& one) {
    if (one.message.from.here == &gone) one.message.from.here = nullptr;
  });
}

}  // namespace wirebird::broker
