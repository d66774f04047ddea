#pragma once

#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/publish/link_text.hh"
#include "dataplane/broker/subjects/queue_choice.hh"

#include <bit>

namespace wirebird::broker {

// The fan-out through outlets. These functions are inline, so that they become one loop with the
// code that reads the items.

inline std::optional<std::size_t> fanout::append_to_plain(const publication& message,
                                                          const match_result& plan) {
  const auto plain = plan.plain();
  untimed_ -= std::ssize(plain);
  if (untimed_ < 0) [[unlikely]]
    return 0;
  subscription* const* const end = plain.data() + plain.size();
  subscription* const* const next = with_.output.clients.append(plain.data(), end, message.item);
  if (next == end) [[likely]]
    return std::nullopt;
  return static_cast<std::size_t>(next - plan.plain().data());
}

template <bool FromRoute>
bool fanout::append(publication& message, match_result& plan, std::string_view queues,
                    instant now) {
  const auto continue_sliced = [&](std::size_t done) {
    publish_sliced(message, plan, FromRoute ? audience{queues} : audience{}, done, now);
    return false;
  };
  const bool has_group = FromRoute ? !queues.empty() : plan.groups() > 0;
  if (FromRoute && has_group &&
      (plan.groups() == 0 || !protocol::equal_texts(plan.first_group_name(), queues)))
    return continue_sliced(0);
  with_.output.enter(message, now);
  bool is_taken = !plan.plain().empty();
  if (is_taken)
    if (const auto done = append_to_plain(message, plan)) return continue_sliced(*done);
  const auto asks = [&] { return !FromRoute && !is_taken && wants_no_responders(message); };
  if (has_group) {
    const group_members members = FromRoute ? plan.group(0).clients() : plan.group(0);
    if (members.all.empty()) [[unlikely]]
      return append_to_link_member(message, plan, asks()) || continue_sliced(plan.plain().size());
    // If the sliced fan-out continues, it draws the same member.
    const random before = with_.choices;
    subscription* const* const drawn = &members.all[draw_member(members, with_.choices)];
    const auto draw_again = [&] {
      with_.choices = before;
      return continue_sliced(plan.plain().size());
    };
    if ((*drawn)->kind != subscriber_kind::client) {
      const std::optional<destination> member = with_.peers.member_at(**drawn);
      const bool is_asking = asks();
      if (!member || (*drawn)->filtered || (is_asking && plan.plain_peers() > 0) ||
          (!FromRoute && plan.has_servers() && with_.peers.may_merge_with_plain(*member, plan)))
        return draw_again();
      return append_to_peers<FromRoute>(message, plan, &*member, is_taken, is_asking, now);
    }
    if (with_.output.clients.append(drawn, drawn + 1, message.item) == drawn) return draw_again();
    is_taken = true;
  }
  if (plan.plain_peers() == 0) return true;
  untimed_ -= plan.plain_peers();
  const bool is_asking = asks();
  if (is_asking && plan.plain_peers() > 1) return continue_sliced(0);
  return append_to_peers<FromRoute>(message, plan, nullptr, is_taken, is_asking, now);
}

template <bool FromRoute>
bool fanout::append_to_peers(publication& message, match_result& plan, const destination* member,
                             bool is_taken, bool asks, instant now) {
  bool is_complete = true;
  const auto note = [&](bool is_sent, std::uint64_t peer, std::string_view group) {
    if (!is_sent) [[unlikely]] {
      is_complete = false;
      if (group.empty() && peer == clients_of_worker(worker_of_peer(peer)))
        to_.workers |= std::uint64_t{1} << worker_of_peer(peer);
      else
        with_.peers.add(to_, destination{peer, group});
      return;
    }
    is_taken = true;
    if (asks && worker_of_peer(peer) != with_.lanes.self())
      message.from.here->note_change(with_.lanes.note_question());
  };
  for (std::uint64_t left = plan.workers(); left != 0; left &= left - 1) {
    const auto worker = static_cast<unsigned>(std::countr_zero(left));
    note(with_.output.lanes.append(worker, message, {}, asks), clients_of_worker(worker), {});
  }
  if (member != nullptr)
    note(!FromRoute && member->is_link()
             ? append_text(message, member->peer,
                           {message.item, message.from.account->name, member->group}, asks)
             : with_.output.lanes.append(member->worker(), message, member->group, asks),
         member->peer, member->group);
  // The line for a queue group reaches the peer's plain subscriptions too.
  if (!FromRoute && plan.has_servers())
    with_.peers.for_each_route(plan, [&](std::uint64_t peer) {
      if (member == nullptr || member->peer != peer)
        note(append_text(message, peer, {message.item, message.from.account->name, {}}, asks), peer,
             {});
    });
  if (plan.has_servers())
    peer_choice::for_each_link(message, plan, [&](const link_peer& peer) {
      note(append_to_link(message, peer, {}, asks), peer.number, {});
    });
  if (is_complete && (FromRoute || is_taken) && untimed_ >= 0) [[likely]]
    return true;
  publish_to_rest(message, plan, is_taken, now);
  return false;
}

inline bool fanout::append_text(const publication& message, std::uint64_t peer,
                                const link_text& text, bool asks) {
  const protocol::batch_item& item = message.item;
  char* const room = worker_of_peer(peer) == with_.lanes.self()
                         ? with_.output.links.take(peer, text.bytes(), item.has_headers(),
                                                   is_reply_of_client(item.reply),
                                                   outlet::tally_of(1, item.total_size))
                         : with_.output.lanes.take_for_link(peer, message, text.bytes(),
                                                            text.account.empty(), asks);
  if (room == nullptr) return false;
  text.write(room);
  return true;
}

inline std::optional<std::size_t> fanout::append_arrived(publication& message,
                                                         const match_result& plan,
                                                         std::string_view group, instant now) {
  with_.output.enter(message, now);
  if (group.empty()) return plan.plain().empty() ? 0 : append_to_plain(message, plan);
  if (plan.groups() == 0 || !protocol::equal_texts(plan.first_group_name(), group)) return 0;
  const group_members members = plan.group(0).own_clients();
  if (members.all.empty()) return 0;
  const random before = with_.choices;
  subscription* const* const drawn = &members.all[draw_member(members, with_.choices)];
  if (with_.output.clients.append(drawn, drawn + 1, message.item) != drawn) return std::nullopt;
  with_.choices = before;
  return 0;
}

}  // namespace wirebird::broker
