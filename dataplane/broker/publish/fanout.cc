#include "dataplane/broker/publish/fanout.hh"

#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/publish/usual_fanout.hh"
#include "dataplane/broker/subjects/queue_choice.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::broker {

namespace {

bool wants_no_responders(const publication& message) noexcept {
  return message.from.here != nullptr && !message.from.has_responder &&
         message.from.here->wants_no_responders();
}

/// returns: how many of unattended_fanouts_max places a stored message takes. All places together
/// stand for the arena's share for output, so one account leaves half of that to the others.
std::size_t unattended_places(const publication& message, const memory_shares& shares) noexcept {
  const std::size_t place_bytes = std::max<std::size_t>(shares.output / unattended_fanouts_max, 1);
  return (message.stored->block_bytes() + place_bytes - 1) / place_bytes;
}

}  // namespace

fanout::fanout(broker_state& shared) noexcept
    : state_(shared), flow_(shared), budget_(shared.rules.fanout_budget) {}

fanout::~fanout() {
  while (!unfinished_.empty()) delete &unfinished_.pop_front();
}

inline std::size_t fanout::narrow() const noexcept {
  return std::min<std::size_t>(narrow_steps, state_.rules.fanout_budget);
}

std::size_t fanout::new_budget() const noexcept {
  const std::size_t whole = state_.rules.fanout_budget;
  return state_.flushes.is_behind() ? whole / fanout_share_when_behind : whole;
}

std::size_t fanout::count_of_many(const match_result& targets, const publication& message,
                                  bool with_groups) const {
  const protocol::publish_run& run = message.run;
  std::size_t count = run.size();
  if (with_groups &&
      (targets.chooses_singly() || (targets.groups() > 0 && targets.size() > narrow_steps)))
    return 1;
  std::size_t bytes_max = new_budget() / narrow() * copied_bytes_per_step;
  if ((targets.workers() | targets.route_workers()) != 0) {
    if (run.has_reply() && message.from.here->wants_no_responders()) return 1;
    bytes_max = std::min(bytes_max, state_.peers.run_bytes_max());
  }
  while (count > 1 && run.text_bytes(0, count) > bytes_max) --count;
  for (const subscription* const one : with_groups ? targets.all() : targets.plain()) {
    if (one->kind == subscriber_kind::route) {
      // A run may choose every entry, and all their names must fit.
      constexpr std::size_t name_bytes_max =
          peer_targets::cluster_names_bytes_max / narrow_steps / 2;
      if (one->group->text().size() > name_bytes_max) return 1;
      continue;
    }
    const subscriber& target = *one->owner;
    const std::size_t more_each = one->sid().size() + 1;
    while (count > 1 && target.is_open() &&
           target.would_lag(run.text_bytes(0, count) + count * more_each) && !target.has_policy())
      count /= 2;
  }
  return count;
}

bool fanout::publish_widely(publication& message, match_result& targets, instant now) {
  cursor at{&targets, targets.steps()};
  remote_.set_plain(targets);
  return run(at, message, now);
}

message_set fanout::publish_copy(publication& message, match_result& targets, waiter waits,
                                 instant now) {
  const message_set all = first_messages(message.run.size());
  const std::size_t held = waits == waiter::none ? message.from.account->unattended_places : 0;
  if ((waits == waiter::none && state_.is_shut_down) ||
      (held > 0 && held + unattended_ >= unattended_fanouts_max)) {
    state_.counts.import_messages_lost.add(message.run.size());
    return all;
  }
  cursor at{&targets, targets.steps(), waits};
  if (contains(receivers_of(message), link_class::route)) {
    remote_.set_plain(targets);
  } else {
    remote_.set_plain_without_routes(targets);
    at.steps = targets.plain().size();
    at.taken = serve_from_link(message, targets, std::nullopt, now);
  }
  return run_in_order(at, message, now) ? at.taken : all;
}

bool fanout::deliver_arrived(publication& message, match_result& targets, unsigned from_worker,
                             std::uint64_t question, instant now) {
  cursor at{&targets, targets.plain().size(), waiter::lane};
  at.from_worker = from_worker;
  at.question = question;
  return run(at, message, now);
}

bool fanout::deliver_arrived_to_links(publication& message, match_result& targets, bool plain,
                                      unsigned from_worker, std::uint64_t question, instant now) {
  cursor at{&targets, plain ? targets.plain().size() : 0, waiter::lane};
  at.from_worker = from_worker;
  at.question = question;
  std::swap(remote_, arrived_links_);
  // forward_to_cluster() has only noted that they are wanted: its match may be an older one.
  if (remote_.links_left() > 0) remote_.set_links_left(targets.links().size());
  return run(at, message, now);
}

bool fanout::run_in_order(cursor& at, publication& message, instant now) {
  const bool is_behind = at.waits == waiter::none ? message.from.account->unattended_places > 0
                                                  : holds(*message.from.here);
  if (!is_behind || !message.store(state_)) return run(at, message, now);
  defer(at, message);
  return false;
}

bool fanout::run(cursor& at, publication& message, instant now) {
  const std::size_t steps = at.steps;
  if (steps > 0) {
    std::size_t allowed = steps;
    // Without memory to store the message, it is delivered to all subscribers now.
    const std::size_t cost = steps_each(at.has_groups(), message.run);
    if (steps > narrow() && steps * cost > budget_ && message.store(state_))
      allowed = budget_ / cost;
    budget_ -= std::min(budget_, steps * cost);
    if (!advance(at, message, remote_, allowed, now)) {
      waiting_for_budget_ = true;
      was_cut_ = true;
      defer(at, message);
      return false;
    }
  }
  if (!remote_.empty() && !hand_over(at, message, remote_, now)) {
    if (message.store(state_)) {
      defer(at, message);
      return false;
    }
    remote_.clear();
    state_.counts.worker_messages_no_memory.add(message.run.size());
  }
  if (at.taken != first_messages(message.run.size())) finish(at, message, now);
  return true;
}

inline bool fanout::advance(cursor& at, publication& message, peer_targets& remote,
                            std::size_t steps, instant now) {
  const std::size_t total = at.steps;
  const std::size_t end = std::min(total, at.done + steps);
  const auto plain = at.targets->plain();
  delivery next(state_, message, total, total > narrow_steps, now);
  if (at.done < plain.size()) {
    const auto now_due = plain.subspan(at.done, std::min(end, plain.size()) - at.done);
    at.taken |= next.to_each(now_due);
    at.done += now_due.size();
  }
  if (at.done < end) serve_groups(at, next, remote, message, end);
  return at.done == total;
}

[[gnu::flatten]] void fanout::serve_groups(cursor& at, delivery& next, peer_targets& remote,
                                           const publication& message, std::size_t end) {
  const std::size_t messages = message.run.size();
  const std::size_t first = at.targets->plain().size();
  for (; at.done < end; ++at.done) {
    const group_members members = at.targets->group(at.done - first);
    for (std::size_t i = 0; i < messages; ++i) {
      const auto deliver = [&](subscription& one) {
        const message_set taken = next.to(one, i, i + 1);
        at.taken |= taken;
        return taken != 0;
      };
      const auto forward = [&](const subscription& elsewhere) {
        if (elsewhere.retired || !is_reachable(elsewhere)) return false;
        if (!remote.choose(elsewhere, i)) return false;
        (elsewhere.filtered ? at.has_filtered_member : at.has_unfiltered_member) = true;
        return true;
      };
      if (!serve_one(members, state_.choices, deliver, forward) &&
          serve_at_link(message, i, at.targets->link_members(at.done - first), remote, any_link))
        at.has_unfiltered_member = true;
    }
  }
}

bool fanout::serve_group(publication& message, std::string_view group, instant now) {
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.account->id);
  delivery next(state_, message, 1, false, now);
  return serve_local(targets->group_named(group).local(), state_.choices,
                     [&](subscription& one) { return next.to(one) != 0; });
}

bool fanout::hand_over(cursor& at, publication& message, peer_targets& remote, instant now) {
  if (remote.empty()) return true;
  if (remote.has_links() && !send_to_links(at, message, remote, now)) return false;
  at.taken |= send_to_routes(message, remote, now);
  if (remote.empty()) return true;
  // Only clients of other workers can answer, and they may be gone when the message arrives.
  if (at.taken == 0 && message.run.has_reply() && wants_no_responders(message))
    at.question = state_.peers.ask(remote.count());
  at.taken = first_messages(message.run.size());
  const std::uint64_t client = message.from.here != nullptr ? message.from.here->id() : 0;
  if (!state_.peers.send(message, remote, {state_.peers.self(), client, 0, at.question}))
    return false;
  if (message.from.here == nullptr || (at.question == 0 && !at.has_filtered_member)) return true;
  message.from.here->note_change(state_.peers.note_question());
  // A 503, or another member's message, precedes everything that the client sends later.
  const bool is_sure =
      at.has_unfiltered_member || (at.targets->sure_workers() | at.targets->route_workers()) != 0;
  if (at.has_filtered_member || !is_sure) message.from.here->wait_for_responders();
  return true;
}

void fanout::defer(const cursor& at, publication& message) {
  std::unique_ptr<unfinished> kept;
  if (idle_.empty()) {
    kept = std::make_unique<unfinished>();
  } else {
    kept = std::move(idle_.back());
    idle_.pop_back();
  }
  if (at.waits == waiter::connection) last_waiting_ = message.from.here;
  if (at.waits == waiter::none) {
    const std::size_t places = unattended_places(message, state_.memory_use.shares());
    unattended_ += places;
    message.from.account->unattended_places += places;
  }
  if (message.from.trace != nullptr) ++message.from.trace->unfinished_fanouts;
  if (message.from.link != nullptr) kept->source = *message.from.link;
  kept->message = std::move(message);
  if (kept->message.from.link != nullptr) kept->message.from.link = &kept->source;
  kept->targets = match_ref(*at.targets);
  kept->at = at;
  std::swap(kept->remote, remote_);
  kept->number = state_.interest.next_walk();
  state_.counts.fanouts_split.add();
  unfinished_.push_back(*kept.release());
}

void fanout::recycle(unfinished& done) noexcept {
  std::unique_ptr<unfinished> owned(&done);
  if (message_trace* const trace = owned->message.from.trace) --trace->unfinished_fanouts;
  owned->message = {};
  owned->targets = {};
  owned->remote.clear();
  if (idle_.size() < idle_max) idle_.push_back(std::move(owned));
}

bool fanout::resume(unfinished& one, std::size_t& budget, instant now) {
  const std::size_t before = one.at.done;
  const std::size_t cost = steps_each(one.at.has_groups(), one.message.run);
  // Each fan-out makes some progress, however little budget is left.
  const std::size_t least = std::max<std::size_t>(narrow() / cost, 1);
  const bool served = one.at.done == one.at.steps ||
                      advance(one.at, one.message, one.remote, std::max(budget / cost, least), now);
  budget -= std::min(budget, (one.at.done - before) * cost);
  waiting_for_budget_ = waiting_for_budget_ || !served;
  return served && hand_over(one.at, one.message, one.remote, now);
}

void fanout::resume(instant now) {
  waiting_for_budget_ = false;
  budget_ = new_budget();
  if (unfinished_.empty()) return;
  std::size_t left = budget_;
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
    const bool is_behind = is_unattended ? account->blocked_in_pass == passes_
                                         : connection != nullptr && connection == blocked;
    if (is_behind || !resume(one, left, now)) {
      blocked = connection;
      if (is_unattended) account->blocked_in_pass = passes_;
      unfinished_.push_back(one);
      continue;
    }
    finish(one.at, one.message, now);
    if (is_unattended) {
      const std::size_t places = unattended_places(one.message, state_.memory_use.shares());
      unattended_ -= places;
      account->unattended_places -= places;
    }
    if (one.at.waits == waiter::lane) state_.peers.on_arrived_done(one.at.from_worker);
    if (connection != nullptr &&
        (waiting.empty() || connection_of(waiting.front()) != connection)) {
      if (holds(*connection)) last_waiting_ = nullptr;
      connection->on_fanout_finished(now);
    }
    recycle(one);
  }
  budget_ = new_budget();
}

void fanout::forget(const publisher& gone) noexcept {
  if (holds(gone)) last_waiting_ = nullptr;
  unfinished_.for_each([&](unfinished& one) {
    if (one.message.from.here == &gone) one.message.from.here = nullptr;
  });
}

void fanout::finish(const cursor& at, const publication& message, instant now) {
  const bool has_asker = wants_no_responders(message);
  if (!has_asker && at.question == 0) return;
  message_set missed = first_messages(message.run.size()) & ~at.taken;
  for (; missed != 0; missed &= missed - 1) {
    const std::string_view reply =
        message.run.reply(static_cast<std::size_t>(std::countr_zero(missed)));
    if (at.waits == waiter::lane && at.question != 0)
      state_.peers.tell_no_responders(
          at.from_worker, {message.from.remote, at.question, reply, message.run.subject()}, now);
    if (has_asker && !reply.empty())
      state_.bridge.send_no_responders(*message.from.here, message.run.subject(), reply, now);
  }
}

}  // namespace wirebird::broker
