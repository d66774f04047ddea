#include "dataplane/broker/publish/fanout.hh"

#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/publish/renamed_message.hh"
#include "dataplane/broker/publish/usual_fanout.hh"
#include "dataplane/broker/subjects/queue_choice.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::broker {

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
  if (with_groups && (targets.has_members_on_other_workers() ||
                      (targets.groups() > 0 && targets.size() > narrow_steps)))
    return 1;
  std::size_t bytes_max = new_budget() / narrow() * copied_bytes_per_step;
  if ((targets.workers() | targets.route_workers()) != 0) {
    if (message.from.here->wants_no_responders() && run.has_reply()) return 1;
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
           target.would_lag(run.text_bytes(0, count) + count * more_each))
      count /= 2;
  }
  return count;
}

bool fanout::publish_widely(publication& message, match_result& targets, instant now,
                            publisher* asker) {
  cursor at{&targets};
  at.asker = asker;
  remote_.add_plain(targets.workers());
  remote_.add_cluster(targets.routes(), targets.route_workers());
  return run(at, message, now);
}

bool fanout::deliver_arrived(publication& message, unsigned from_worker, std::uint64_t question,
                             instant now) {
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.is_system);
  if (is_renamed(message)) {
    deliver_renamed(message, *targets, now);
    return true;
  }
  cursor at{&*targets};
  at.has_arrived = true;
  at.from_worker = from_worker;
  at.question = question;
  return run(at, message, now);
}

bool fanout::run(cursor& at, publication& message, instant now) {
  const std::size_t steps = at.steps();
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
  const std::size_t total = at.steps();
  const std::size_t end = std::min(total, at.done + steps);
  const auto plain = at.targets->plain();
  delivery next(state_, message, total, total > narrow_steps, now);
  if (at.done < plain.size()) {
    const auto now_due = plain.subspan(at.done, std::min(end, plain.size()) - at.done);
    at.taken |= next.to_each(now_due);
    at.done += now_due.size();
  }
  if (at.done < end) serve_groups(at, next, remote, message.run.size(), end);
  return at.done == total;
}

[[gnu::flatten]] void fanout::serve_groups(cursor& at, delivery& next, peer_targets& remote,
                                           std::size_t messages, std::size_t end) {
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
      static_cast<void>(serve_one(members, state_.choices, deliver, forward));
    }
  }
}

bool fanout::serve_group(publication& message, std::string_view group, instant now) {
  const match_ref targets = state_.interest.match(message.run.subject(), message.from.is_system);
  publication renamed;
  const bool is_other = is_renamed(message) && rename(message, renamed, state_);
  delivery next(state_, is_other ? renamed : message, 1, false, now);
  return serve_local(targets->group_named(group).local(), state_.choices,
                     [&](subscription& one) { return next.to(one) != 0; });
}

bool fanout::hand_over(cursor& at, publication& message, peer_targets& remote, instant now) {
  if (remote.empty()) return true;
  if (!at.is_handed_over) {
    at.taken |= send_to_routes(message, remote, now);
    if (remote.empty()) return true;
    // Only clients of other workers can answer, and they may be gone when the message arrives.
    const bool has_asker = message.from.here != nullptr && !message.from.has_responder &&
                           message.run.has_reply() && message.from.here->wants_no_responders();
    if (has_asker && at.taken == 0) at.question = state_.peers.ask(remote.count());
    at.is_handed_over = true;
    at.taken = first_messages(message.run.size());
  }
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
  kept->message = std::move(message);
  kept->targets = match_ref(*at.targets);
  kept->at = at;
  std::swap(kept->remote, remote_);
  kept->number = state_.interest.next_walk();
  state_.counts.fanouts_split.add();
  unfinished_.push_back(*kept.release());
}

void fanout::recycle(unfinished& done) noexcept {
  std::unique_ptr<unfinished> owned(&done);
  owned->message = {};
  owned->targets = {};
  owned->remote.clear();
  if (idle_.size() < idle_max) idle_.push_back(std::move(owned));
}

void fanout::resume(instant now) {
  std::size_t left = new_budget();
  waiting_for_budget_ = false;
  intrusive_list<unfinished, unfinished_tag> waiting;
  waiting.splice_back(unfinished_);
  while (!waiting.empty()) {
    unfinished& one = waiting.pop_front();
    const std::size_t before = one.at.done;
    const std::size_t cost = steps_each(one.at.has_groups(), one.message.run);
    // Each fan-out makes some progress, however little budget is left.
    const std::size_t least = std::max<std::size_t>(narrow() / cost, 1);
    const bool served = one.at.done == one.at.steps() ||
                        advance(one.at, one.message, one.remote, std::max(left / cost, least), now);
    left -= std::min(left, (one.at.done - before) * cost);
    if (!served || !hand_over(one.at, one.message, one.remote, now)) {
      waiting_for_budget_ = waiting_for_budget_ || !served;
      unfinished_.push_back(one);
      continue;
    }
    finish(one.at, one.message, now);
    if (one.message.from.here != nullptr) one.message.from.here->on_fanout_finished(now);
    if (one.at.asker != nullptr) one.at.asker->on_request_sent(now);
    if (one.at.has_arrived && !one.at.is_from_route)
      state_.peers.on_arrived_done(one.at.from_worker);
    recycle(one);
  }
  budget_ = new_budget();
}

void fanout::forget(const publisher& gone) noexcept {
  unfinished_.for_each([&](unfinished& one) {
    if (one.message.from.here == &gone) one.message.from.here = nullptr;
    if (one.at.asker == &gone) one.at.asker = nullptr;
  });
}

void fanout::finish(const cursor& at, const publication& message, instant now) {
  const bool has_asker = message.from.here != nullptr && !message.from.has_responder &&
                         message.from.here->wants_no_responders();
  if (!has_asker && at.question == 0) return;
  message_set missed = first_messages(message.run.size()) & ~at.taken;
  for (; missed != 0; missed &= missed - 1) {
    const std::string_view reply =
        message.run.reply(static_cast<std::size_t>(std::countr_zero(missed)));
    if (at.has_arrived && at.question != 0)
      state_.peers.tell_no_responders(at.from_worker, {message.from.remote, at.question, reply},
                                      now);
    if (has_asker && !reply.empty()) send_no_responders(*message.from.here, reply, now);
  }
}

void fanout::send_no_responders(publisher& to, std::string_view reply, instant now) {
  static constexpr std::string_view status = "NATS/1.0 503\r\n\r\n";
  const match_ref repliers = state_.interest.match(reply, to.terms().is_system);
  const auto plain = repliers->plain();
  const auto own = std::find_if(plain.begin(), plain.end(), [&](const subscription* candidate) {
    return !candidate->retired && candidate->owner == &to;
  });
  if (own == plain.end()) return;
  protocol::message_op line;
  line.subject = reply;
  line.sid = (*own)->sid();
  line.header_size = line.total_size = status.size();
  line.has_headers = true;
  no_responders_.resize(protocol::size_of(line));
  protocol::write(no_responders_.data(), line);
  no_responders_.append(status).append("\r\n");
  state_.counts.no_responders.add();
  to.reply(no_responders_, now);
}

}  // namespace wirebird::broker
