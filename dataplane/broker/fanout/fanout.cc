#include "dataplane/broker/fanout/fanout.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/fanout/fanout_direct.hh"
#include "dataplane/broker/message/special_headers.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::broker {
namespace {

/// The state of fewer subscribers stays in the CPU's cache from one message to the next.
constexpr std::size_t cold_width_min = 256;

/// returns: the number of reports that show that a request has no responder. A worker sends one for
/// all its plain subscriptions and links together, and one for each group.
std::size_t count_reporters(const destinations& to) noexcept {
  std::uint64_t plain = to.workers;
  std::size_t groups = 0;
  for (const destination& one : to.elsewhere) {
    if (one.group.empty())
      plain |= std::uint64_t{1} << one.worker();
    else
      ++groups;
  }
  return groups + static_cast<std::size_t>(std::popcount(plain));
}

}  // namespace

fanout::~fanout() {
  while (!unfinished_.empty()) delete &unfinished_.pop_front();
}

[[gnu::noinline, gnu::flatten]] bool fanout::publish(publication& message, match_result& plan,
                                                     const audience& those, instant now) {
  with_.output.assert_may_publish();
  // A module may publish for a paused client, and others may have begun to wait since that pause.
  if (const publisher* const from = message.from.here; !unfinished_.empty() && from != nullptr &&
                                                       from->is_paused_for(pause_reason::fanout) &&
                                                       !holds(*from)) [[unlikely]]
    unfinished_.for_each([this, from](unfinished& one) {
      if (one.at.waits == waiter::connection && one.message.from.here == from) last_waiting_ = &one;
    });
  protocol::batch_item& item = message.item;
  const std::uint32_t count = item.count;
  const bool has_groups = plan.groups() > 0 && (!those.queues || !those.queues->empty());
  if (has_groups || wants_no_responders(message)) item.count = 1;
  const link_source* const source = message.from.link;
  const bool is_from_route = source != nullptr && those.queues &&
                             !contains(message.receivers(), link_class::route) &&
                             !source->has_note();
  if (!plan.is_direct() || !message.suits_outlets() || !may_append() ||
      those.waits != waiter::connection || holds(*message.from.here) ||
      (!is_from_route && (source != nullptr || those.queues)))
    return publish_sliced(message, plan, those, {}, now);
  std::uint32_t done = 1;
  was_taken_ = true;
  while ((is_from_route ? append<true>(message, plan, *those.queues, now)
                        : append<false>(message, plan, {}, now)) &&
         done < count) {
    ++done;
    item.body += item.stride;
  }
  item.count = done;
  return was_taken_ || done > 1;
}

[[gnu::noinline]] bool fanout::publish_sliced(publication& message, match_result& plan,
                                              const audience& those, const progress& done,
                                              instant now) {
  const match_ref kept(plan);
  if (those.waits == waiter::none && !admits_unattended(message)) return true;
  cursor at{{.plan = &plan, .drawn = done.member, .is_taken = done.plain > 0},
            those.waits,
            plan.steps(),
            done.plain};
  bool is_for_plain = true;
  if (those.queues || message.from.link != nullptr) {
    if (!those.queues || !those.queues->empty()) {
      with_.output.enter(message, now);
      is_for_plain = with_.choice.serve_groups_of_link(at, message, to_, those.queues);
    }
    at.steps = is_for_plain ? plan.plain().size() : 0;
  }
  if (is_for_plain) with_.choice.add_plain(to_, message, plan);
  if (message.item.count > 1 && (to_.workers != 0 || !to_.elsewhere.empty()))
    send_repeats(at, message, now);
  const match_ref listed =
      plan.has_sets() && is_for_plain ? serve_tables(at, message, now) : match_ref();
  if (at.steps > narrow_steps) begin_wide(at, message, now);
  was_taken_ = !run(at, message, to_, now) || at.is_taken;
  return was_taken_;
}

[[gnu::noinline]] void fanout::send_repeats(cursor& at, publication& message, instant now) {
  enter(at, message, now);
  if (!holds(*message.from.here) && with_.output.lanes.reserve(message, to_))
    at.is_taken = with_.output.lanes.send(message, to_, 0) || at.is_taken;
  else
    message.item.count = 1;
}

[[gnu::noinline, gnu::flatten]] bool fanout::append_to_link(const publication& message,
                                                            const link_peer& peer,
                                                            std::string_view group, bool asks) {
  const protocol::batch_item& item = message.item;
  const bool is_gateway = peer.of == link_class::gateway;
  // The link's worker adds the prefix of a reply, guards JetStream and renames requesters.
  const bool needs_owner =
      is_gateway ? !item.reply.empty() && !with_.recent->empty()
                 : item.subject.starts_with('$') ||
                       (item.has_headers() && may_name_special_header(item.headers()));
  const std::string_view account = is_gateway ? message.from.account->name : std::string_view();
  return !needs_owner && append_text(message, peer.number, {item, account, group}, asks);
}

[[gnu::noinline]] bool fanout::append_to_link_member(const publication& message,
                                                     const match_result& plan,
                                                     const subscription* member, bool asks) {
  // Members behind routes come first, and a peer with plain interest needs a single line.
  if (member == nullptr || plan.plain_peers() > 0 || plan.group(0).weight > 0 ||
      !append_to_link(message, peer_of(*member), member->group->text(), asks))
    return false;
  if (asks) note_question(message, peer_of(*member).number);
  return true;
}

[[gnu::noinline]] void fanout::publish_to_rest(publication& message, match_result& plan,
                                               bool is_taken, instant now) {
  const match_ref kept(plan);
  to_.width = 0;
  cursor at{{.plan = &plan, .is_taken = is_taken, .has_unfiltered_member = true}};
  was_taken_ = !run(at, message, to_, now) || at.is_taken;
}

[[gnu::noinline]] bool fanout::deliver(publication& message, match_result* plan, std::size_t done,
                                       destinations& to, unsigned lane, std::uint64_t question,
                                       instant now) {
  const std::size_t steps = plan == nullptr ? 0 : plan->plain().size();
  cursor at{{.plan = plan, .is_taken = done > 0}, waiter::lane, steps, done, lane, question};
  const match_ref listed =
      plan != nullptr && plan->has_sets() ? serve_tables(at, message, now) : match_ref();
  return run(at, message, to, now);
}

[[gnu::noinline]] match_ref fanout::serve_tables(cursor& at, publication& message, instant now) {
  constexpr std::ptrdiff_t deliveries_per_tick = 8;  // about its cost
  enter(at, message, now);
  client_delivery& clients = with_.output.clients;
  const bool is_held_up = !may_append() && confirmed_.holds_up_values(message);
  bool has_direct_value = is_held_up;
  match_ref listed;
  for (const auto& set : at.plan->sets()) {
    if (set->members().empty()) continue;
    if (!is_held_up && clients.is_value_for(*set, message)) {
      const std::optional<bool> is_taken = clients.to_table(*set, message);
      if (is_taken.value_or(false)) at.is_taken = true;
      untimed_ -= deliveries_per_tick * message.item.count;
      if (is_taken.has_value()) continue;
      has_direct_value = true;
    }
    if (!listed) listed = at.plan->without_sets();
    listed->list(*set);
    at.steps += set->members().size();
  }
  if (!listed) return listed;
  at.plan = &*listed;
  at.precedes_values = has_direct_value || !message.item.reply.empty();
  return listed;
}

[[gnu::noinline]] void fanout::begin_wide(cursor& at, publication& message, instant now) {
  if (at.waits != waiter::connection || !message.suits_outlets()) return;
  // A request may need reports, and the line for a queue group also serves plain subscriptions.
  const bool crosses_first = (to_.workers != 0 || !to_.elsewhere.empty()) &&
                             at.plan->groups() == 0 && message.item.reply.empty();
  if (crosses_first) send_repeats(at, message, now);
  at.flushes_strides = at.steps >= cold_width_min && message.ends_input && !message.from.is_busy &&
                       !has_unfinished() && !with_.flushes.has_wide() &&
                       !with_.tasks.has(stream::work_class::input);
  at.leaves_early = crosses_first || at.flushes_strides;
}

[[gnu::noinline]] void fanout::serve_cold(cursor& at, publication& message, std::size_t begin,
                                          std::size_t end) {
  constexpr std::size_t part = 2;
  const auto plain = at.plan->plain();
  for (std::size_t step = begin; step < end; step += part) {
    const auto ahead = [&](std::size_t parts) {
      const auto rest = plain.subspan(std::min(step + parts * part, plain.size()));
      return rest.first(std::min(part, rest.size()));
    };
    // Each stage reads what the one above it has requested in the previous round.
    for (const subscription* const one : ahead(4)) prefetch_bytes<prefetch_stride>(one);
    for (const subscription* const one : ahead(3))
      if (!one->retired) one->owner->subscriber::prefetch_state();
    for (const subscription* const one : ahead(2)) {
      if (one->retired || !one->owner->is_open()) continue;
      __builtin_prefetch(one->owner->transport());
      prefetch_bytes<sizeof(stream::send_queue)>(&std::as_const(*one->owner).output());
    }
    for (const subscription* const one : ahead(1)) {
      if (one->retired || !one->owner->is_open()) continue;
      if (at.flushes_strides)
        one->owner->transport()->prefetch_output();
      else
        std::as_const(*one->owner).output().prefetch_entries();
    }
    if (with_.output.clients.to_each(plain.subspan(step, std::min(part, end - step)), message))
      at.is_taken = true;
  }
}

void fanout::advance(cursor& at, publication& message, destinations& to, std::size_t end) {
  const auto plain = at.plan->plain();
  std::size_t step = std::exchange(at.done, end);
  if (step < plain.size()) {
    const std::size_t last = std::min(end, plain.size());
    // An open outlet shows that an earlier item of the batch has just been here.
    if (plain.size() >= cold_width_min && message.suits_outlets() && !plain[step]->retired &&
        plain[step]->owner->cursor().begin == nullptr)
      serve_cold(at, message, step, last);
    else if (with_.output.clients.to_each(plain.subspan(step, last - step), message))
      at.is_taken = true;
    step = plain.size();
  }
  for (; step < end; ++step)
    with_.choice.serve_group(at, message, to, step - plain.size(), member_scope::cluster);
}

bool fanout::hand_over(cursor& at, publication& message, destinations& to) {
  to.link_names_bytes = 0;
  if (!to.own_links.empty()) {
    if (!send_to_links(at, message, to.own_links)) return false;
    if (to.empty()) return true;
  }
  if (at.yields_lanes) return false;
  if (at.has_filtered_member || wants_no_responders(message))
    return send_and_await(at, message, to);
  at.is_taken = true;
  return with_.output.lanes.send(message, to, at.question);
}

[[gnu::noinline]] bool fanout::send_to_links(cursor& at, publication& message,
                                             std::vector<destination>& list) {
  group_by_peer(list);
  auto begin = list.begin();
  // No cut lies between the destinations of one peer.
  for (std::size_t peers = 0; begin != list.end(); ++peers) {
    if (peers > 0 && peers % narrow_steps == 0 && yields(message)) break;
    auto end = begin + 1;
    while (end != list.end() && end->peer == begin->peer) ++end;
    if (with_.output.links.to({begin, end}, message)) at.is_taken = true;
    begin = end;
  }
  list.erase(list.begin(), begin);
  return list.empty();
}

[[gnu::noinline]] bool fanout::send_and_await(cursor& at, publication& message, destinations& to) {
  // Only subscribers of other workers can answer, and they may be gone when the message arrives.
  if (!std::exchange(at.is_taken, true) && wants_no_responders(message))
    at.question = with_.lanes.requests().ask(count_reporters(to));
  if (std::ranges::any_of(to.elsewhere, &destination::is_link)) at.has_remote_link = true;
  if (!with_.output.lanes.send(message, to, at.question)) return false;
  publisher* const from = message.from.here;
  if (from == nullptr || (at.question == 0 && !at.has_filtered_member)) return true;
  from->note_change(with_.lanes.note_question());
  // A 503, or another member's message, precedes everything that the client sends later.
  const bool is_sure =
      at.has_unfiltered_member || at.plan->sure_workers() != 0 || at.has_remote_link;
  if (at.has_filtered_member || !is_sure) {
    with_.lanes.close_outlets();
    from->wait_for_responders();
  }
  return true;
}

[[gnu::noinline]] void fanout::on_not_taken(const cursor& at, const publication& message,
                                            instant now) {
  const protocol::batch_item& item = message.item;
  if (at.waits != waiter::lane) {
    if (wants_no_responders(message))
      no_responders_->send_no_responders(*message.from.here, item.subject, item.reply, now);
  } else if (at.question != 0) {
    with_.lanes.tell_no_responders(at.lane,
                                   {message.from.remote, at.question, item.reply, item.subject});
  }
}

}  // namespace wirebird::broker
