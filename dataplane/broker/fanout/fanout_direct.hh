#pragma once

#include "dataplane/broker/delivery/link_text.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <bit>

namespace wirebird::broker {

// The fan-out through outlets. These functions are inline, so that they become one loop with the
// code that reads the items.

inline bool fanout::append_to_plain(const publication& message, const match_result& plan,
                                    std::size_t& done) {
  const auto plain = plan.plain();
  untimed_ -= std::ssize(plain);
  if (untimed_ < 0) [[unlikely]]
    return false;
  subscription* const* const end = plain.data() + plain.size();
  subscription* const* const next = with_.output.clients.append(plain.data(), end, message.item);
  if (next == end) [[likely]]
    return true;
  done = static_cast<std::size_t>(next - plan.plain().data());
  return false;
}

template <bool FromRoute, bool IsLone>
bool fanout::append(publication& message, match_result& plan, std::string_view queues,
                    instant now) {
  const auto continue_sliced = [&](std::size_t done, drawn_member member = {}) {
    publish_sliced(message, plan, FromRoute ? audience{queues} : audience{}, {done, member}, now);
    return false;
  };
  const bool has_group = FromRoute ? !queues.empty() : plan.groups() > 0;
  if (FromRoute && has_group &&
      (plan.groups() == 0 || !protocol::equal_texts(plan.first_group_name(), queues)))
    return !ends_with_trail(queues) && continue_sliced(0);
  with_.output.enter(message, now);
  bool is_taken = !plan.plain().empty();
  if (std::size_t done = 0; is_taken && !append_to_plain(message, plan, done))
    return continue_sliced(done);
  const auto asks = [&] { return !FromRoute && !is_taken && wants_no_responders(message); };
  if (has_group) {
    const drawn_member drawn = with_.choice.draw(
        message, plan, 0, FromRoute ? member_scope::server : member_scope::cluster);
    subscription* const entry = drawn.entry;
    if (entry == nullptr || entry->kind != subscriber_kind::client) {
      const bool is_asking = asks();
      if (entry == nullptr || entry->kind == subscriber_kind::link) [[unlikely]]
        return append_to_link_member(message, plan, entry, is_asking) ||
               continue_sliced(plan.plain().size(), drawn);
      const std::optional<destination> member = with_.choice.member_at(entry);
      if (!member || entry->filtered || (is_asking && plan.plain_peers() > 0) ||
          (!FromRoute && plan.has_servers() && with_.choice.may_merge_with_plain(*member, plan)))
        return continue_sliced(plan.plain().size(), drawn);
      return append_to_peers<FromRoute>(message, plan, &*member, is_taken, is_asking, now);
    }
    if constexpr (IsLone)
      if (!is_taken && plan.plain_peers() == 0 &&
          with_.output.clients.send_lone(*entry, message.item, message.from, now))
        return true;
    if (!with_.output.clients.append(*entry, message.item)) [[unlikely]]
      return continue_sliced(plan.plain().size(), drawn);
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
        with_.choice.add(to_, destination{peer, group});
      return;
    }
    is_taken = true;
    if (asks) note_question(message, peer);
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
    with_.choice.for_each_route(plan, [&](std::uint64_t peer) {
      if (member == nullptr || member->peer != peer)
        note(append_text(message, peer, {message.item, message.from.account->name, {}}, asks), peer,
             {});
    });
  if (plan.has_servers())
    receiver_choice::for_each_link(message, plan, [&](const link_peer& peer) {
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

inline bool fanout::append_arrived(publication& message, const match_result& plan,
                                   std::string_view group, progress& done, instant now) {
  with_.output.enter(message, now);
  if (group.empty()) return !plan.plain().empty() && append_to_plain(message, plan, done.plain);
  if (plan.groups() == 0 || !protocol::equal_texts(plan.first_group_name(), group)) return false;
  done.member = with_.choice.draw(message, plan, 0, member_scope::worker);
  return done.member.entry != nullptr &&
         with_.output.clients.append(*done.member.entry, message.item);
}

}  // namespace wirebird::broker
