// Messages from and to other workers.
#include "dataplane/broker/broker_state.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/peers/worker_links_push.hh"
#include "dataplane/broker/subjects/queue_choice.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// Group names in one record.
constexpr std::size_t names_bytes_max = 16 * 1024;

constexpr std::uint64_t bit(unsigned worker) noexcept {
  return std::uint64_t{1} << worker;
}

/// Where the messages lie in the text of the run.
byte_view layout_of(const protocol::publish_run& run) noexcept {
  const auto messages = std::as_bytes(run.messages());
  return {reinterpret_cast<const std::uint8_t*>(messages.data()), messages.size()};
}

std::span<const protocol::publish_run::message> messages_of(byte_view layout) noexcept {
  using message = protocol::publish_run::message;
  return {reinterpret_cast<const message*>(layout.data()), layout.size() / sizeof(message)};
}

/// A message of any size has room on a lane that refers to no other.
bool has_room_to_refer(const worker_link& to, std::size_t bytes) noexcept {
  return to.kept.empty() || to.kept_bytes + bytes <= worker_links::referred_bytes_max;
}

crossing::message record_of(const publication& message, const message_origin& from) noexcept {
  crossing::message made;
  made.layout = layout_of(message.run);
  if (message.run.is_large())
    made.pieces = message.stored->pieces();
  else
    made.text = {message.run.text(), message.run.text_bytes()};
  made.origin_worker = static_cast<std::uint8_t>(from.worker);
  made.origin = from.client;
  made.received = message.received;
  made.is_watched = message.from.is_watched;
  made.does_not_wait = message.from.does_not_wait;
  made.is_imported = message.from.is_imported;
  made.account = message.from.account->id;
  if (message.from.link != nullptr) made.source = message.from.link->text;
  made.tried = from.tried;
  made.question = from.question;
  return made;
}

}  // namespace

bool worker_links::send(publication& message, peer_targets& to, const message_origin& from) {
  if (message.run.is_large() && !message.store(state_)) {
    state_.counts.worker_messages_no_memory.add();
    to.clear();
    return true;
  }
  crossing::worker_set targets(to.workers());
  targets.remove(self());
  for (const unsigned worker : targets) {
    worker_link& target = links_[worker];
    if (send_to(target, message, to, from)) continue;
    barriers_.ask_for_room(target);
    state_.counts.worker_queues_full.add();
  }
  return to.empty();
}

bool worker_links::send_to(worker_link& target, publication& message, peer_targets& to,
                           const message_origin& from) {
  const peer clients{subscriber_kind::worker, target.to.worker};
  const peer routes{subscriber_kind::worker_routes, target.to.worker};
  for (;;) {
    const bool plain = to.wants_plain(clients);
    const bool cluster = to.wants_plain(routes);
    const std::size_t groups = to.groups_of(clients, names_bytes_max, names_);
    const std::size_t cluster_groups =
        to.groups_of(routes, peer_targets::cluster_names_bytes_max * 2, cluster_names_);
    if (!plain && groups == 0 && !cluster && cluster_groups == 0) return true;
    if (!target.backlog.empty()) return false;  // interest goes first
    crossing::message record = record_of(message, from);
    record.to_plain = plain;
    record.groups = names_;
    record.to_cluster = cluster;
    record.cluster_groups = cluster_names_;
    const std::size_t referred = record.pieces.empty() ? 0 : message.run.total_size();
    if (referred > 0 && !has_room_to_refer(target, referred)) return false;
    // The receiver may finish with it at once, while this worker's own count keeps it alive.
    trace_record* const trace =
        message.from.trace == nullptr ? nullptr : &message.from.trace->record();
    if (trace != nullptr) ++trace->holders;
    record.trace = trace;
    if (!push(target, record)) {
      if (trace != nullptr) --trace->holders;
      return false;
    }
    state_.counts.worker_messages_sent.add(message.run.size());
    if (referred > 0) {
      target.kept.push_back({target.to.out->ring.produced(), referred, share(message.stored)});
      target.kept_bytes += referred;
      links_.holding.add(target.to.worker);
    }
    to.mark_sent(clients, groups);
    to.mark_sent(routes, cluster_groups);
  }
}

bool worker_links::receive(instant now) {
  if (alone()) return false;
  links_.unread.add(links_.senders->take());
  bool any = false;
  for (const unsigned worker : links_.unread) any = receive_from(links_[worker], now) || any;
  return any;
}

bool worker_links::receive_from(worker_link& from, instant now) {
  crossing::byte_ring& ring = from.to.in->ring;
  std::size_t taken = 0;
  while (taken < taken_bytes_per_turn && !from.is_stalled) {
    byte_view record = ring.front();
    if (record.empty()) {
      links_.unread.remove(from.to.worker);
      break;
    }
    if (crossing::kind_of(record) == crossing::record_kind::detached)
      record = crossing::read_detached(record).record;
    taken += std::max(record.size(), record_cost_bytes);
    apply(from, record, now);
    ring.pop();
  }
  if (taken > 0) links_.unacknowledged.add(from.to.worker);
  return taken > 0;
}

void worker_links::apply(worker_link& from, byte_view record, instant now) {
  switch (crossing::kind_of(record)) {
    case crossing::record_kind::interest: {
      const crossing::interest told = crossing::read_interest(record);
      state_.interest.set_interest(from.to.worker, {told.subject, told.queue, told.members,
                                                    told.filtered, told.is_of_cluster});
      break;
    }
    case crossing::record_kind::message: {
      const crossing::message arrived = crossing::read_message(record);
      on_message(from, arrived, now);
      if (arrived.trace != nullptr) state_.traces.settle(now);
      break;
    }
    case crossing::record_kind::no_responders:
      on_no_responders(crossing::read_no_responders(record), now);
      break;
    case crossing::record_kind::backpressure:
      on_backpressure(crossing::read_backpressure(record), now);
      break;
    case crossing::record_kind::resume:
      state_.stopped.on_caught_up(crossing::read_resume(record).subscriber);
      break;
    case crossing::record_kind::pace: on_pace(crossing::read_pace(record), now); break;
    case crossing::record_kind::link_interest:
      apply_link_interest(from.to.worker, crossing::read_link_interest(record));
      break;
    case crossing::record_kind::leaf_joined: {
      const crossing::leaf_joined told = crossing::read_leaf_joined(record);
      if (state_.leaf_joins != nullptr)
        state_.leaf_joins->on_leaf_joined(told.link, told.identity, now);
      break;
    }
    case crossing::record_kind::detached: check(false, "a detached record holds no address");
  }
}

void worker_links::on_no_responders(const crossing::no_responders& told, instant now) {
  const pending_requests::outcome now_known = requests_.on_no_responders(told.question);
  if (now_known == pending_requests::outcome::forgotten) state_.counts.no_responders_skipped.add();
  if (now_known != pending_requests::outcome::refused) return;
  publisher* const asker = state_.find_publisher(told.origin);
  if (asker != nullptr && asker->is_open())
    state_.bridge.send_no_responders(*asker, told.subject, told.reply, now);
}

void worker_links::on_message(worker_link& from, const crossing::message& arrived, instant now) {
  const auto messages = messages_of(arrived.layout);
  state_.counts.worker_messages_received.add(messages.size());
  publication message;
  message.run = {arrived.text.data(), messages};
  message.received = arrived.received;
  message.from.is_watched = arrived.is_watched;
  message.from.does_not_wait = arrived.does_not_wait;
  message.from.is_imported = arrived.is_imported;
  if (arrived.trace != nullptr) [[unlikely]]
    state_.traces.join(message, *static_cast<trace_record*>(arrived.trace), now);
  message.from.account = &state_.tenants[arrived.account];
  if (!arrived.source.empty()) [[unlikely]] {
    source_.text = arrived.source;
    source_.origin = state_.linked.origin_of(source_.origin_name(), arrived.origin);
    message.from.link = &source_;
  }
  if (arrived.origin_worker == self()) {
    // It went to another worker and came back: its publisher may have set `echo` to false.
    message.from.here = state_.find_publisher(arrived.origin);
  } else {
    message.from.remote = arrived.origin;
    message.from.worker = arrived.origin_worker;
  }
  if (!arrived.pieces.empty()) {
    // A copy: the sender gets its memory back as soon as the record is popped.
    stored_handle copy = state_.messages.take();
    if (!copy->copy(arrived.pieces, messages, state_.memory)) {
      state_.counts.worker_messages_no_memory.add();
      return;
    }
    message.run = copy->run();
    message.stored = std::move(copy);
  }
  if (message.run.has_reply()) state_.bridge.on_remote_requests(message, now);
  std::string_view groups = arrived.groups;
  while (!groups.empty()) {
    const std::string_view name = crossing::take_name(groups);
    if (!state_.fanouts.serve_group(message, name, now)) try_another(message, arrived, name, now);
  }
  const bool is_for_links = arrived.to_cluster || !arrived.cluster_groups.empty();
  if (is_for_links) forward_to_cluster(message, arrived, now);
  if (!arrived.to_plain && !is_for_links) return;
  const match_ref targets = state_.interest.match(message.run.subject(), arrived.account);
  std::uint64_t question = arrived.to_plain ? arrived.question : 0;
  // The lane must not wait for these: two workers could then wait for each other.
  if (targets->has_responses() && arrived.to_plain &&
      state_.bridge.take_responses(message, waiter::none, now))
    question = 0;
  fanout& fanouts = state_.fanouts;
  if (is_for_links ? !fanouts.deliver_arrived_to_links(message, *targets, arrived.to_plain,
                                                       from.to.worker, question, now)
                   : !fanouts.deliver_arrived(message, *targets, from.to.worker, question, now))
    from.is_stalled = true;
}

/// For links of this worker, with the groups that were chosen there.
void worker_links::forward_to_cluster(publication& message, const crossing::message& arrived,
                                      instant now) {
  std::string groups(arrived.cluster_groups);
  const bool has_peer = state_.fanouts.forward_to_cluster(message, arrived.to_cluster, groups, now);
  if (arrived.to_cluster && !has_peer && arrived.question != 0)
    tell_no_responders(
        arrived.origin_worker,
        {arrived.origin, arrived.question, message.run.reply(0), message.run.subject()}, now);
  for (std::string_view left = groups; !left.empty();) {
    const std::string_view name = crossing::take_name(left);
    if (!state_.fanouts.serve_group(message, name, now)) try_another(message, arrived, name, now);
  }
}

/// Tries the other workers that have members, one after another; then reports to the publisher.
void worker_links::try_another(publication& message, const crossing::message& arrived,
                               std::string_view group, instant now) {
  state_.counts.queue_members_vanished.add();
  // After its shutdown a worker sends no messages: others could not know which one is the last.
  if (!state_.is_shut_down && pass_on(message, arrived, group, now)) return;
  state_.counts.queue_messages_lost.add();
  if (arrived.question != 0)
    tell_no_responders(
        arrived.origin_worker,
        {arrived.origin, arrived.question, message.run.reply(0), message.run.subject()}, now);
}

bool worker_links::pass_on(publication& message, const crossing::message& arrived,
                           std::string_view group, instant now) {
  const bool is_from_here = arrived.origin_worker == self();
  const message_origin from{arrived.origin_worker, arrived.origin, arrived.tried | bit(self()),
                            arrived.question};
  another_.clear();
  const match_ref targets = state_.interest.match(message.run.subject(), arrived.account);
  const subscription* const chosen =
      choose_untried(targets->group_named(group), from.tried, state_.choices);
  if (!is_from_here) {
    // This worker will not be asked again, so its links get their turn if no member is nearer.
    const bool is_from_hub =
        message.from.link != nullptr && message.from.link->of() == link_class::hub;
    if (chosen == nullptr && (is_from_hub || targets->group_named(group).cluster().empty()) &&
        state_.fanouts.pass_to_links(
            message, group, {from.worker, from.client, ~std::uint64_t{0}, from.question}, now))
      return true;
    // The publisher's worker decides: only it can tell when all workers have answered.
    static_cast<void>(another_.choose({subscriber_kind::worker, arrived.origin_worker}, group));
    return send(message, another_, from);
  }
  if (chosen == nullptr)
    return state_.fanouts.pass_to_cluster(message, group, now) ||
           state_.fanouts.pass_to_links(message, group, from, now);
  static_cast<void>(another_.choose(*chosen));
  if (!send(message, another_, from)) return false;
  if (publisher* const asker = state_.find_publisher(arrived.origin); asker != nullptr)
    asker->note_change(note_question());
  return true;
}

void worker_links::tell_no_responders(unsigned worker, const crossing::no_responders& told,
                                      instant now) {
  if (worker == self())
    on_no_responders(told, now);
  else if (!push(links_[worker], told))
    state_.counts.worker_notices_lost.add();
}

}  // namespace wirebird::broker
