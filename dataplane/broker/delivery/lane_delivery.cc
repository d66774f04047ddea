#include "dataplane/broker/delivery/lane_delivery.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>

namespace wirebird::broker {
namespace {

/// Of the groups that one item names for clients.
constexpr std::size_t names_bytes_max = 16 * 1024;

template <typename Structure>
char* put_structure(char* at, const Structure& value) noexcept {
  std::memcpy(at, &value, sizeof value);
  return at + sizeof value;
}

std::size_t batch_head_bytes(const publisher_ref& from) noexcept {
  return sizeof(lane_batch) + (from.link == nullptr ? 0 : from.link->text.size());
}

std::size_t item_front_bytes(const protocol::batch_item& item) noexcept {
  return sizeof(lane_item) + item.subject.size() + item.reply.size();
}

void refer_to_payload(lane_batch& head, const publication& message) noexcept {
  head.pieces = message.stored->pieces().data();
  head.piece_count = static_cast<std::uint32_t>(message.stored->pieces().size());
  head.body_offset = message.stored_offset();
}

}  // namespace

std::size_t lane_delivery::assignment::bytes() const noexcept {
  std::size_t sum = 0;
  for (const destination& one : list) sum += sizeof(lane_destination) + one.group.size();
  return sum;
}

bool lane_delivery::has_room_for_wide(std::uint64_t workers) noexcept {
  for (const unsigned worker : crossing::worker_set(workers))
    if (!lanes_.has_room_for_deliveries(worker)) return false;
  return true;
}

bool lane_delivery::reserve(const publication& message, const destinations& to) {
  WIREBIRD_ASSERT(!message.item.is_large());
  if (to.width > 0 && !has_room_for_wide(to.workers)) return false;
  crossing::worker_set workers(to.workers);
  for (const destination& one : to.elsewhere) workers.add(one.worker());
  for (const unsigned worker : workers) {
    const auto links = std::ranges::count(to.elsewhere, worker, &destination::worker);
    const std::size_t bytes = item_front_bytes(message.item) + message.item.bodies_bytes() +
                              static_cast<std::size_t>(links) * sizeof(lane_destination);
    const lane_outlet& out = lanes_.outlet_to(worker);
    if (static_cast<std::size_t>(out.end - out.at) < bytes &&
        !open(worker, message, origin_of(message), bytes))
      return false;
  }
  return true;
}

[[gnu::noinline]] bool lane_delivery::send(publication& message, destinations& to,
                                           std::uint64_t question) {
  if (message.item.is_large() && message.stored == nullptr) [[unlikely]]
    return store_and_send(message, to, question);
  std::uint64_t plain_only = to.workers;
  std::uint64_t full = 0;
  std::vector<destination>& list = to.elsewhere;
  group_by_peer(list);
  for (auto end = list.end(); end != list.begin();) {
    auto begin = end - 1;
    const unsigned worker = begin->worker();
    // The groups of clients are spread over several items; all links of a worker stay in one.
    for (std::size_t names = 0; begin != list.begin() && begin[-1].worker() == worker &&
                                (names < names_bytes_max || begin[-1].is_link());
         --begin)
      names += sizeof(lane_destination) + begin->group.size();
    const std::uint64_t bit = std::uint64_t{1} << worker;
    plain_only &= ~bit;
    if ((full & bit) != 0 ||
        !send_charged(message, {worker, (to.workers & bit) != 0, question, {begin, end}},
                      to.width)) {
      full |= bit;
    } else {
      to.workers &= ~bit;
      begin = list.erase(begin, end);
    }
    end = begin;
  }
  for (; plain_only != 0; plain_only &= plain_only - 1) {
    const auto worker = static_cast<unsigned>(std::countr_zero(plain_only));
    if (send_charged(message, {worker, true, question}, to.width))
      to.workers &= ~(std::uint64_t{1} << worker);
  }
  return to.workers == 0 && list.empty();
}

/// Not inlined, so that small messages do not pay for its stack frame.
[[gnu::noinline]] bool lane_delivery::store_and_send(publication& message, destinations& to,
                                                     std::uint64_t question) {
  // Only the lanes get the reference. A message that has to wait for room is copied.
  publication lent = message.view();
  lent.stored = messages_.reference_to({message.item.body, message.item.bodies_bytes()});
  if (lent.stored != nullptr) return send(lent, to, question);
  if (message.store(messages_)) return send(message, to, question);
  counts_.worker_messages_no_memory.add();
  to.clear();
  return true;
}

bool lane_delivery::redirect(const publication& message, const destination& to,
                             const message_origin& origin, std::uint64_t question) {
  const assignment task{to.worker(), false, question, {&to, 1}};
  if (lanes_.table()[task.worker].redirects.empty() && send_alone(message, task, origin))
    return true;
  const protocol::batch_item& item = message.item;
  const std::size_t bodies_bytes = item.is_large() ? 0 : item.bodies_bytes();
  const std::size_t bytes =
      batch_head_bytes(message.from) + item_front_bytes(item) + bodies_bytes + task.bytes();
  const mutable_bytes record = lanes_.defer_redirect(task.worker, bytes, message.stored,
                                                     item.is_large() ? item.total_size : 0);
  if (record.empty()) return false;
  lane_outlet out;
  out.at = reinterpret_cast<char*>(record.data());
  lane_batch& head = write_head(out, message, origin, false);
  if (item.is_large()) refer_to_payload(head, message);
  write(out, message, task, bodies_bytes);
  counts_.worker_messages_sent.add(out.messages);
  if (message.from.trace != nullptr) ++message.from.trace->record().holders;
  return true;
}

message_origin lane_delivery::origin_of(const publication& message) const noexcept {
  return {lanes_.self(), message.from.here == nullptr ? 0 : message.from.here->id()};
}

bool lane_delivery::send_charged(const publication& message, const assignment& to,
                                 std::size_t width) {
  constexpr std::size_t repeats_per_delivery = 8;
  if (width == 0 || !to.is_for_plain) return send_item(message, to);
  // reserve() has admitted repeated messages, and the limit may have changed since.
  const std::size_t count = message.item.count;
  if ((count == 1 && !lanes_.has_room_for_deliveries(to.worker)) || !send_item(message, to))
    return false;
  lanes_.charge_deliveries(to.worker, width * (1 + count / repeats_per_delivery));
  return true;
}

bool lane_delivery::send_item(const publication& message, const assignment& to) {
  const protocol::batch_item& item = message.item;
  if (item.is_large() || message.from.trace != nullptr) [[unlikely]]
    return send_alone(message, to, origin_of(message));
  const std::size_t bodies_bytes = item.bodies_bytes();
  const std::size_t bytes = item_front_bytes(item) + bodies_bytes + to.bytes();
  lane_outlet& out = lanes_.outlet_to(to.worker);
  if (static_cast<std::size_t>(out.end - out.at) < bytes) [[unlikely]]
    if (!open(to.worker, message, origin_of(message), bytes)) return false;
  write(out, message, to, bodies_bytes);
  return true;
}

[[gnu::noinline]] bool lane_delivery::send_alone(const publication& message, const assignment& to,
                                                 const message_origin& origin) {
  const protocol::batch_item& item = message.item;
  const std::size_t bodies_bytes = item.is_large() ? 0 : item.bodies_bytes();
  if (!open(to.worker, message, origin, item_front_bytes(item) + bodies_bytes + to.bytes()))
    return false;
  write(lanes_.outlet_to(to.worker), message, to, bodies_bytes);
  if (message.from.trace != nullptr) ++message.from.trace->record().holders;
  lanes_.close_outlet(to.worker);
  if (item.is_large()) lanes_.keep(to.worker, message.stored, item.total_size);
  return true;
}

[[gnu::noinline]] bool lane_delivery::open(unsigned worker, const publication& message,
                                           const message_origin& origin, std::size_t item_bytes) {
  const publisher_ref& from = message.from;
  const bool is_large = message.item.is_large();
  // A redirected message cannot pause its publisher, so it may use the whole lane.
  const bool is_busy = from.is_busy && origin.tried == 0;
  if (!lanes_.open_outlet(worker, batch_head_bytes(from) + item_bytes, is_busy,
                          is_large ? message.item.total_size : 0))
    return false;
  lane_batch& head = write_head(lanes_.outlet_to(worker), message, origin, is_busy);
  if (is_large) refer_to_payload(head, message);
  return true;
}

[[gnu::noinline, gnu::flatten]] bool lane_delivery::open_for_small(unsigned worker,
                                                                   const publication& message,
                                                                   std::size_t item_bytes) {
  const publisher_ref& from = message.from;
  if (!lanes_.open_short_outlet(worker, batch_head_bytes(from) + item_bytes, from.is_busy))
    return open(worker, message, origin_of(message), item_bytes);
  write_head(lanes_.outlet_to(worker), message, origin_of(message), from.is_busy);
  return true;
}

lane_batch& lane_delivery::write_head(lane_outlet& out, const publication& message,
                                      const message_origin& origin, bool is_busy) noexcept {
  const publisher_ref& from = message.from;
  auto* const head =
      new (out.at) lane_batch{.origin_worker = static_cast<std::uint8_t>(origin.worker),
                              .pace_flags = from.pace_flags,
                              .does_not_wait = from.does_not_wait,
                              .is_imported = from.is_imported,
                              .is_busy = is_busy,
                              .account = from.account->id,
                              .origin = origin.connection,
                              .at_peer = from.at_peer,
                              .received = message.received,
                              .tried = origin.tried,
                              .trace = from.trace == nullptr ? nullptr : &from.trace->record()};
  out.at += sizeof(lane_batch);
  if (from.link != nullptr) {
    head->source_bytes = static_cast<std::uint16_t>(from.link->text.size());
    out.at = protocol::put(out.at, from.link->text);
  }
  return *head;
}

void lane_delivery::write(lane_outlet& out, const publication& message, const assignment& to,
                          std::size_t bodies_bytes) noexcept {
  const protocol::batch_item& item = message.item;
  out.messages += item.count;
  const lane_item head{.kind = lane_entry::item,
                       .is_for_plain = to.is_for_plain,
                       .destinations = static_cast<std::uint32_t>(to.list.size()),
                       .question = to.question,
                       .hash = message.hash,
                       .body_bytes = item.body_bytes,
                       .header_size = item.header_size,
                       .total_size = item.total_size,
                       .count = item.count,
                       .stride = item.stride,
                       .subject_bytes = static_cast<std::uint16_t>(item.subject.size()),
                       .reply_bytes = static_cast<std::uint16_t>(item.reply.size())};
  char* at = protocol::put(protocol::put(put_structure(out.at, head), item.subject), item.reply);
  at = protocol::copy_short(at, item.body, bodies_bytes);
  for (const destination& one : to.list) {
    const auto group_bytes = static_cast<std::uint32_t>(one.group.size());
    at = protocol::put(
        put_structure(at, lane_destination{one.peer, group_bytes, one.passes, one.is_refused,
                                           static_cast<std::uint8_t>(one.step)}),
        one.group);
  }
  out.at = at;
}

}  // namespace wirebird::broker
