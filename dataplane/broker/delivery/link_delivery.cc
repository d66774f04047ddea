#include "dataplane/broker/delivery/link_delivery.hh"

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/output/engine_window.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/delivery/link_text.hh"
#include "dataplane/broker/delivery/system_account_calls.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/broker/message/oversized_reply.hh"
#include "dataplane/broker/message/refusal_marks.hh"
#include "dataplane/broker/message/search_trail.hh"
#include "dataplane/broker/replies/reply_permits.hh"
#include "protocol/commit_messages.hh"
#include "protocol/route/gateway.hh"
#include "protocol/route/writer.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// Every peer reads a line with so many bytes of queue names, whatever its subject.
constexpr std::size_t short_names_bytes_max = 16 * 1024;
/// For the sizes and the reply prefix of a line, and for an origin that the next server adds.
constexpr std::size_t line_reserve_bytes = 512;

/// returns: the origin cluster that the lines on this link name; empty if they name none.
std::string_view origin_on(const link_output& link, const publication& message) noexcept {
  const link_source* const source = message.from.link;
  if (source == nullptr) return {};
  const std::string_view name = link.takes_origins ? source->origin_name() : std::string_view();
  if (!source->has_note() || !name.empty() || !link.takes_sites) [[likely]]
    return name;
  return is_trail(source->note()) ? name : source->note();
}

/// Whether the source of a message changes neither its line nor its receivers.
bool has_plain_source(const link_output& link, const publication& message) noexcept {
  const link_source* const source = message.from.link;
  return source == nullptr ||
         (!source->has_note() && (!link.takes_origins || source->origin_name().empty()));
}

bool is_refused(std::span<const destination> list) noexcept {
  return std::ranges::any_of(
      list, [](const destination& one) { return one.is_refused || one.step != search_step::none; });
}

/// returns: the trail that ends the line for these destinations, none of which is a search_step.
std::string trail_of_first_copy(const link_peer& peer, std::span<const destination> list,
                                const link_source* source) {
  if (source == nullptr || source->of() != link_class::hub || peer.of != link_class::leaf ||
      !peer.knows_topology || std::ranges::min(list, {}, &destination::passes).passes > 0 ||
      std::ranges::all_of(list, [](const destination& one) { return one.group.empty(); }))
    return {};
  return search_trail::of_first_copy(*source, peer);
}

/// Whether the message returns to its hub as that has sent it, so that the hub learns nothing new.
bool is_permitted_return(const link_peer& peer, const publication& message,
                         const search_place& self) {
  return peer.of == link_class::hub && peer.knows_topology && message.from.link != nullptr &&
         !message.from.is_imported && peer.output->filter->lets_return(message.item.subject) &&
         search_trail::of(message, self).is_unchanged_from(peer, self);
}

/// These may pass the backlog of the storage engine (connection/output/engine_window.hh).
bool is_ack_for_engine(const link_output& link, std::string_view subject) noexcept {
  return link.window != nullptr && subject.starts_with("$JS.ACK.");
}

/// A pull or a direct get that joins the backlog, where it must not count as a publish.
bool is_request_for_backlog(const link_output& link, std::string_view subject) noexcept {
  return link.window != nullptr && link.window->is_full() && subject.starts_with("$JS.API.");
}

bool needs_inspection(const link_output& link, std::string_view subject) noexcept {
  if (link.system != nullptr &&
      (subject.starts_with("$SYS.") || subject.starts_with("$JS.API.ACCOUNT.") ||
       !protocol::raft_group_of(subject).empty()))
    return true;
  return is_storage_call_on_route(link, subject) || is_ack_for_engine(link, subject) ||
         is_request_for_backlog(link, subject) || may_be_envelope(subject);
}

}  // namespace

[[gnu::noinline, gnu::flatten]] bool link_delivery::to(std::span<const destination> of_one_peer,
                                                       const publication& message) {
  const destination& first = of_one_peer.front();
  const link_peer* const peer = linked_.find(first.peer);
  if (peer == nullptr || peer->output->connection == nullptr) return false;
  const link_output& link = *peer->output;
  const bool is_single = of_one_peer.size() == 1 && first.passes == 0;
  if (!peer->is_import && is_verbatim(link, message) && (is_single || !is_refused(of_one_peer)) &&
      (link.filter == nullptr || link.filter->lets_out(message.item.subject, first.group))) {
    const link_text text{message.item, link.names_account ? message.from.account->name : "",
                         is_single ? first.group : join_groups(of_one_peer)};
    if (!is_single && text.queues.size() > short_names_bytes_max)
      return deliver(*peer, of_one_peer, message);
    if (char* const room = take(first.peer, text.bytes(), message.item.has_headers(),
                                is_reply_of_client(message.item.reply),
                                outlet::tally_of(1, message.item.total_size))) {
      text.write(room);
      return true;
    }
  }
  return deliver(*peer, of_one_peer, message);
}

bool link_delivery::is_verbatim(const link_output& link,
                                const publication& message) const noexcept {
  const protocol::batch_item& item = message.item;
  return message.suits_outlets() &&
         !(link.replaces_requester && (item.has_headers() || link.api != nullptr)) &&
         (!item.subject.starts_with('$') || !needs_inspection(link, item.subject)) &&
         (link.reply_prefix.empty() || item.reply.empty() || with_.recent->empty()) &&
         has_plain_source(link, message);
}

[[gnu::noinline]] bool link_delivery::open(const link_output& output, bool has_headers,
                                           std::size_t bytes) {
  subscriber& link = *output.connection;
  with_.batch.has_links = true;
  if (paced_link* const pacing = link.pacing()) pacing->before_messages(with_.batch.from);
  if (!writer_.takes_unchecked(link, has_headers, bytes)) return false;
  if (output.window != nullptr)
    output.window->before_messages(publisher::connection_of(with_.batch.from));
  return link.open_outlet(bytes);
}

/// A server that passes a message on repeats the name of its group (protocol/route/README.md).
[[gnu::noinline]] std::string_view link_delivery::join_groups(std::span<const destination> list) {
  queues_.clear();
  const std::string_view first = list.front().group;
  const std::uint8_t passes = std::ranges::min(list, {}, &destination::passes).passes;
  for (unsigned left = passes == 0 ? 0 : std::min(passes, passes_max_of(first)); left > 0; --left)
    queues_.append(queues_.empty() ? "" : " ").append(first);
  for (const destination& one : list)
    if (!one.group.empty()) queues_.append(queues_.empty() ? "" : " ").append(one.group);
  return queues_;
}

[[gnu::noinline]] std::string_view link_delivery::subject_at(const link_peer& peer,
                                                             const publication& message,
                                                             std::string_view queue) {
  std::string_view subject = message.item.subject;
  if (peer.is_import) {
    subject = peer.rule->to_importer.apply(subject, with_.subject_buffer);
    // The peer would close the link for a longer line.
    if (subject.size() + protocol::bare_reply(message.item.reply).size() > control_line_bytes_max)
      subject = {};
  }
  // A queue group may have other members, for which the subject is not too long.
  if (subject.empty() && queue.empty()) with_.counts.import_messages_lost.add(message.item.count);
  const link_filter* const filter = peer.output->filter;
  if (subject.empty() || (filter != nullptr && !filter->lets_out(subject, queue) &&
                          (queue.empty() || !is_permitted_return(peer, message, with_.place))))
    return {};
  const link_verdict verdict = may_receive(message, link_receiver{peer, subject, queue});
  if (verdict.passes) return subject;
  post(verdict.answer);
  return {};
}

[[gnu::noinline]] void link_delivery::post(const refusal_answer& answer) const {
  if (answer.text.empty()) return;
  with_.counts.deliveries_refused.add();
  with_.post(*answer.account, answer.subject, answer.text);
}

[[gnu::noinline]] void link_delivery::on_unserved(const publication& message,
                                                  std::string_view queue) const {
  post(answer_to_unserved(message, queue));
}

[[gnu::noinline]] bool link_delivery::deliver(const link_peer& peer,
                                              std::span<const destination> list,
                                              const publication& message) {
  const link_source* const source = message.from.link;
  if (is_refused(list) || (source != nullptr && (source->has_note() || peer.is_import)))
      [[unlikely]]
    return deliver_apart(peer, list, message);
  return deliver_together(peer, list, message, {}, false);
}

[[gnu::noinline]] bool link_delivery::deliver_apart(const link_peer& peer,
                                                    std::span<const destination> list,
                                                    const publication& message) {
  const link_output& link = *peer.output;
  const link_source* const source = message.from.link;
  // The routes of the site have served its plain subscriptions, but only in that account.
  const bool is_own_site = source != nullptr && source->has_note() && source->note() == link.site &&
                           (!peer.is_import || peer.importer == message.from.account);
  bool is_taken = false;
  together_.clear();
  for (destination one : list) {
    if (is_own_site && one.group.empty()) continue;
    if (is_own_site && one.step == search_step::none) one.step = search_step::asked;
    if (one.step == search_step::none || !link.knows_topology) {
      together_.push_back(one);
    } else if (link.connection != nullptr) {
      search_trail trail = search_trail::of(message, with_.place);
      trail.depart(peer, with_.place, one.step == search_step::finished);
      one.passes = 0;
      const std::string rest = std::string(one.group) + " " + trail.name();
      if (deliver_together(peer, {&one, 1}, message, rest, one.is_refused)) is_taken = true;
    }
  }
  if (together_.empty() || link.connection == nullptr) return is_taken;
  const bool adds_mark = std::ranges::any_of(together_, &destination::is_refused);
  const std::string trail = trail_of_first_copy(peer, together_, source);
  return deliver_together(peer, together_, message, trail, adds_mark) || is_taken;
}

bool link_delivery::deliver_together(const link_peer& peer, std::span<const destination> list,
                                     const publication& message, std::string_view trail,
                                     bool adds_mark) {
  std::string_view subject;
  for (const destination& one : list)
    if (subject.empty()) subject = subject_at(peer, message, one.group);
  if (subject.empty()) return false;
  target at{*peer.output, *peer.output->connection,
            peer.is_import ? *peer.importer : *message.from.account, subject, join_groups(list)};
  if (!trail.empty()) at.queues = queues_.append(" ").append(trail);
  // A message that loses its headers gets a new size, and its mark at the next refusal.
  if (!adds_mark || (message.item.has_headers() && !at.connection.terms().headers))
    return at.queues.size() <= short_names_bytes_max ? write_for(peer, at, message)
                                                     : write_in_parts(peer, at, list, message);
  const refusal_marks marks(message.item);
  publication stripped = message.view();
  marks.strip(stripped.item);
  at.refusals = marks.count() + 1;
  return write_in_parts(peer, at, list, stripped);
}

[[gnu::noinline]] bool link_delivery::write_in_parts(const link_peer& peer, target at,
                                                     std::span<const destination> list,
                                                     const publication& message) {
  const std::size_t line_max = at.connection.terms().is_wirebird
                                   ? protocol::long_line_bytes
                                   : protocol::route_limits.max_control_line;
  const std::size_t fixed = line_reserve_bytes + origin_on(at.link, message).size() +
                            at.account.name.size() + at.subject.size() + message.item.reply.size();
  const std::size_t room = line_max - std::min(line_max, fixed);
  if (at.queues.size() <= std::max(room, short_names_bytes_max))
    return write_for(peer, at, message);
  // A later line repeats its first name, as for a pass, so that plain subscriptions do not get it.
  // nats-server ignores that, and would serve them again.
  const bool may_continue =
      at.connection.terms().is_wirebird ||
      std::ranges::none_of(list, [](const destination& one) { return one.group.empty(); });
  const std::uint8_t passes = std::ranges::min(list, {}, &destination::passes).passes;
  bool is_taken = false;
  queues_.clear();
  const auto write_line = [&] {
    at.queues = queues_;
    is_taken = write_for(peer, at, message);
    queues_.clear();
    return is_taken;
  };
  for (const destination& one : list) {
    const std::string_view name = one.group;
    if (name.empty()) continue;
    if (!queues_.empty() && queues_.size() + 1 + name.size() > room && !write_line()) return false;
    const std::size_t repeats =
        !queues_.empty()
            ? 0
            : std::max<std::size_t>(is_taken ? 1 : 0, std::min(passes, passes_max_of(name)));
    if ((is_taken && !may_continue) || repeats * (name.size() + 1) + name.size() > room) {
      with_.counts.queue_messages_lost.add();
      continue;
    }
    for (std::size_t i = 0; i <= repeats; ++i)
      queues_.append(queues_.empty() ? "" : " ").append(name);
  }
  return queues_.empty() && (is_taken || passes > 0) ? is_taken : write_line();
}

bool link_delivery::write_for(const link_peer& peer, const target& at, const publication& message) {
  if (at.link.system != nullptr && at.subject.starts_with("$SYS.") &&
      at.account.name == at.link.system_account) {
    if (!with_.batch.guard.call(at.link.system)->admits(at.subject, message.item.reply))
      return false;
    if (system_editor::is_event(at.subject)) return write_edited_statsz(at, message);
  }
  if (is_storage_call_on_route(at.link, at.subject) && !peer.is_import &&
      at.account.name == at.link.system_account && is_own_call_of_system_account(message))
    for (std::uint32_t i = 0; i < message.item.count; ++i)
      with_.batch.guard.call(at.link.system)->on_own_call(at.subject, message.item.reply);
  if (at.link.system != nullptr &&
      (at.subject.starts_with("$JS.API.") ? at.account.name == at.link.system_account
                                          : !protocol::raft_group_of(at.subject).empty())) {
    std::string pieces;
    with_.batch.guard.call(at.link.system)
        ->on_storage_request(at.subject, protocol::bare_reply(message.item.reply),
                             headers_of(message, pieces));
  }
  if (message.from.trace == nullptr) return write_with_requester(at, message) != outcome::refused;
  return write_traced(at, message, peer.is_import && !peer.rule->allows_trace);
}

link_delivery::outcome link_delivery::write(const target& at, const publication& message) {
  subscriber& link = at.connection;
  const protocol::batch_item& item = message.item;
  const instant now = with_.batch.now;
  link.close_outlet();
  if (item.total_size > oversized_reply_bytes_min) [[unlikely]] {
    message_builder builder(with_.messages);
    if (const auto error = error_for_oversized_reply(message, link, builder, at.link.max_payload))
      return write(at, *error);
  }
  if (link.lags() &&
      link.overflow().drops({at.subject, item.reply, item.count, item.content_bytes()},
                            message.from, now))
    return outcome::dropped;
  if (!make_room(link)) return outcome::refused;
  if (paced_link* const pacing = link.pacing()) pacing->before_messages(with_.batch.from);
  const protocol::route_message_op line = line_for(at, message);
  if (at.link.system != nullptr && protocol::is_routed_reply(item.reply))
    with_.batch.guard.call(at.link.system)->on_routed_request(at.account.name, line.reply, now);
  char* const front = writer_.new_front(protocol::size_of_front(line) + at.refusals);
  std::fill_n(protocol::write_front(front, line), at.refusals, '0');
  std::uint32_t done = 0;
  const std::uint64_t sender = publisher::connection_of(message.from);
  const bool is_copied = !message.is_shared() && line.has_headers == item.has_headers();
  if (is_copied && is_ack_for_engine(at.link, at.subject)) {
    done = writer_.write_repeats(at.link.window->acknowledgement_output(
                                     sender, at.subject, item.count, link.flow().marks.backlog),
                                 item);
  } else {
    if (is_request_for_backlog(at.link, at.subject))
      at.link.window->before_requests(sender);
    else if (at.link.window != nullptr)
      at.link.window->before_messages(sender);
    if (is_copied) done = writer_.write_repeats(link.output(), item);
  }
  while (done < item.count && writer_.write_one(link, message.only(done))) ++done;
  if (done > 0) {
    if (is_reply_of_client(item.reply)) at.link.on_request(with_.tenants, at.account, now);
    if (at.link.takes_bare_replies && protocol::is_routed_reply(item.reply))
      with_.routed.remember(at.account, link.id(), item.reply, now);
    if (with_.taps.requests != nullptr && !at.queues.empty() &&
        link.terms().link == link_class::leaf)
      for (std::uint32_t i = 0; i < done; ++i)
        with_.batch.guard.call(with_.taps.requests)
            ->on_delivered({link.id(), at.subject, line.reply, now}, true);
    reply_permits* const permits = item.reply.empty() ? nullptr : link.terms().replies;
    if (permits != nullptr) {
      std::string buffer;
      permits->grant(line.reply, now, item.has_headers() ? headers_of(message, buffer) : "");
    }
    writer_.on_written(link, at.account, done, done * item.total_size);
  }
  if (done < item.count) link.on_delivery_failed(now);
  return done > 0 ? outcome::taken : outcome::refused;
}

bool link_delivery::make_room(subscriber& link) {
  if (!link.is_open()) return false;
  const instant now = with_.batch.now;
  const bool has_room = !with_.memory_use.output_is_full() || with_.eviction.make_room(now);
  if (!has_room) link.on_delivery_failed(now);
  return has_room && link.is_open();
}

protocol::route_message_op link_delivery::line_for(const target& at,
                                                   const publication& message) const noexcept {
  protocol::route_message_op line;
  line.origin = origin_on(at.link, message);
  if (at.link.names_account) line.account = at.account.name;
  line.subject = at.subject;
  line.reply = message.item.reply;
  if (protocol::is_routed_reply(line.reply)) {
    if (at.link.takes_bare_replies) line.reply = protocol::bare_reply(line.reply);
  } else if (!line.reply.empty() && !at.link.reply_prefix.empty() &&
             with_.recent->covers(at.account.id, line.reply)) {
    line.reply_prefix = at.link.reply_prefix;
  }
  line.queues = at.queues;
  line.has_headers = message.item.has_headers() && at.connection.terms().headers;
  return line;
}

}  // namespace wirebird::broker
