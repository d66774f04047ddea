#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/subscriber_flush.hh"
#include "dataplane/broker/delivery/message_writer.hh"
#include "dataplane/broker/delivery/mqtt_delivery.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "protocol/ops.hh"
#include "protocol/short_text.hh"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>

namespace wirebird::broker {

struct value_reader;

/// Writes the items of the open batch to subscriptions of this worker's clients, as final bytes.
/// Nearly all deliveries go through an outlet, and only that path is in this file. One worker.
class client_delivery {
 public:
  explicit client_delivery(const delivery_collaborators& with) noexcept
      : with_(with), writer_(with) {}

  /// returns: whether the subscriber has taken a message. It has not if it is retired or closed, if
  /// it is the publisher with `echo` false, or if it lacks the permission or the memory.
  bool to(subscription& by, publication& message) {
    subscription* const only = &by;
    return to_each({&only, 1}, message);
  }
  /// returns: whether any of the subscribers has taken a message.
  bool to_each(std::span<subscription* const>, publication&);
  /// Whether the message is a value for the table of these readers. requires: a member.
  [[nodiscard]] bool is_value_for(const reader_set&, const publication&) const;
  /// Stores such a value in that table, once for all readers. returns: as to(), or nothing if the
  /// heap is too full to create the table. The caller then has to deliver to each reader.
  [[nodiscard]] std::optional<bool> to_table(const reader_set&, const publication&);
  /// Lets a subscriber with `allow_responses` publish to the reply subject of its message.
  void permit_reply(const subscriber&, std::string_view reply, std::string_view headers,
                    instant now) const;

  /// Writes a message through the outlets of the subscribers, up to the first one that needs a
  /// checked delivery. returns: the position of that one, or `end`. requires: suits_outlets(), and
  /// at least one subscriber. `Prefetches` suits a narrow fan-out. A wide one would evict the
  /// prefetched memory before it writes to the same subscriber again.
  template <bool Prefetches = true>
  [[nodiscard]] subscription* const* append(subscription* const* next, subscription* const* end,
                                            const protocol::batch_item& item) {
    WIREBIRD_ASSERT(next != end);
    const bool has_headers = item.has_headers();
    const std::size_t fixed_bytes = front_bytes(item, has_headers) + item.body_bytes;
    const std::uint64_t tally = outlet::tally_of(1, item.total_size);
    do {
      subscription& by = **next;
      if (needs_checks(by)) [[unlikely]]
        break;
      const std::string_view sid = by.sid();
      const std::size_t bytes = fixed_bytes + sid.size();
      subscriber& target = *by.owner;
      outlet& out = target.cursor();
      if (!out.has_room(bytes, has_headers)) [[unlikely]]
        if (!open(target, has_headers, bytes)) break;
      char* const front = out.take(bytes, tally);
      if constexpr (Prefetches) prefetch_behind(out.at);
      ++by.delivered;
      char* body = write_names(front, item, has_headers, sid);
      if (!item.reply.empty()) {
        const std::string_view reply = item.reply;
        target.on_request_in_outlet({body, reply.size()});
        body = protocol::copy_argument(body, reply);
        target.count_requests(by, reply);
      }
      std::memcpy(body, item.body, item.body_bytes);
    } while (++next != end);
    return next;
  }
  /// The same for one subscriber. returns: false if it needs a checked delivery.
  [[nodiscard]] bool append(subscription& by, const protocol::batch_item& item) {
    subscription* const only = &by;
    return append(&only, &only + 1, item) != &only;
  }
  /// Writes a lone message to its only receiver and flushes it, without an outlet or a task.
  /// returns: false if the message needs a batch; nothing has changed then. requires:
  /// suits_outlets(), no open outlet, and stream::input_meter::is_lone() for the message.
  [[nodiscard]] bool send_lone(subscription& by, const protocol::batch_item& item,
                               const publisher_ref& from, instant now) {
    open_batch& batch = with_.batch;
    batch.guard.assert_may_publish();
    WIREBIRD_ASSERT(batch.opened.empty() && item.count == 1 && !item.is_large() &&
                    !from.needs_checks);
    if (needs_checks(by)) return false;
    subscriber& target = *by.owner;
    const bool has_headers = item.has_headers();
    const std::size_t bytes = front_bytes(item, has_headers) + by.sid().size() + item.body_bytes;
    // A transport has not accounted for its input yet, so an echo has to wait for the read's end.
    if (&target == from.here || from.is_watched() ||
        !writer_.takes_unchecked(target, has_headers, bytes) || !target.may_flush_at_once())
      return false;
    const auto write = [&](char* out) {
      std::memcpy(write_front(out, item, has_headers, by.sid()), item.body, item.body_bytes);
    };
    if (!target.send_at_once(bytes, item.total_size, now, write)) return false;
    ++by.delivered;
    count_output(with_.counts, *from.account, link_class::none, 1, item.total_size,
                 target.terms().is_control);
    if (!item.reply.empty()) {
      batch.from = from;
      batch.now = now;
      target.count_requests(by, item.reply);
      target.on_request(item.reply);
    }
    return true;
  }

 private:
  /// Requests the memory of a later message. The gathered output exceeds the processor's cache, and
  /// dozens of outlets take turns, which the hardware does not predict. A prefetch neither faults
  /// nor changes memory, so it may reach beyond the block.
  [[gnu::always_inline]] static void prefetch_behind(const char* written) noexcept {
    constexpr std::size_t line_bytes = 64;
    constexpr std::size_t distance = 4 * line_bytes;
    __builtin_prefetch(written + distance, 1);
    __builtin_prefetch(written + distance + line_bytes, 1);
    __builtin_prefetch(written + distance + 2 * line_bytes, 1);
  }
  [[nodiscard]] static bool needs_checks(const subscription& by) noexcept {
    // The compiler reads the four adjacent flags with one load.
    const std::array flags{by.filtered, by.retired, by.is_shadow, by.is_mqtt};
    return std::bit_cast<std::uint32_t>(flags) != 0 || by.max != 0;
  }
  /// Without the sid.
  [[nodiscard]] static std::size_t front_bytes(const protocol::batch_item& item,
                                               bool has_headers) noexcept {
    return (has_headers ? 7 : 6) + item.subject.size() +
           (item.reply.empty() ? 0 : item.reply.size() + 1);
  }
  /// Writes `MSG subject sid [reply ]`, and up to six bytes beyond. returns: the end of the front.
  /// requires: the sid lies in its subscription.
  static char* write_front(char* out, const protocol::batch_item& item, bool has_headers,
                           std::string_view sid) noexcept {
    out = write_names(out, item, has_headers, sid);
    return item.reply.empty() ? out : protocol::copy_argument(out, item.reply);
  }
  /// The same without the reply subject.
  static char* write_names(char* out, const protocol::batch_item& item, bool has_headers,
                           std::string_view sid) noexcept {
    *out = 'H';
    out += has_headers ? 1 : 0;
    protocol::move_bytes<4>(out, "MSG ");
    out = protocol::copy_argument(out + 4, item.subject);
    if (sid.size() < subscription::padded_bytes) [[likely]] {
      protocol::move_bytes<subscription::padded_bytes>(out, sid.data());
      out += sid.size() + 1;
    } else {
      out = protocol::copy_argument(out, sid);
    }
    return out;
  }
  [[nodiscard]] bool refuses_echo(const subscriber& target) const noexcept {
    return &target == with_.batch.from.here && !target.terms().echo;
  }

  [[nodiscard]] bool open(subscriber&, bool has_headers, std::size_t bytes);
  /// Writes all messages of the item. returns: their number, or less if the rest needs checks.
  /// `last` is a subscription whose output ends with these messages, or null; it is updated.
  [[nodiscard]] std::uint32_t append_repeats(subscription&, const publication&,
                                             const subscription*& last);
  [[nodiscard]] bool deliver_to_each(std::span<subscription* const>, publication&);
  /// Makes any kind of delivery, beginning with the message at `first`.
  [[nodiscard]] bool deliver(subscription&, publication&, std::uint32_t first = 0,
                             reached_as = reached_as::subscriber);
  /// returns: the subject in the importer's account, or nothing if the import of this shadow does
  /// not take the message. lifetime: until the next call.
  [[nodiscard]] std::string_view imported_subject(const subscription& shadow,
                                                  const publication&) const;
  /// Delivers to the subscription that a shadow stands for.
  [[nodiscard]] bool deliver_imported(const subscription& shadow, const publication&, reached_as);
  /// Notes the outcome in the trace of the message.
  [[nodiscard]] bool deliver_traced(subscription&, publication&, reached_as);
  [[nodiscard]] bool deliver_checked(subscription&, publication&, std::uint32_t first, reached_as);
  /// `shown` is the item with the names that the client gets.
  [[nodiscard]] bool deliver_one(subscription&, publication&, const protocol::batch_item& shown);
  void show_to_taps(const subscription&, const publication&,
                    const protocol::batch_item& shown) const;
  [[nodiscard]] bool make_room_and_write(subscription&, const publication&,
                                         const protocol::batch_item& shown);
  /// Leaves the message to the slow-consumer policy of the subscriber.
  void hold(const subscription&, publication&, const protocol::message_op&);

  // These functions, is_value_for() and to_table() are in client_delivery_values.cc.
  /// Stores a value for a subscription that cannot share a table.
  void to_own_table(subscription&, const publication&, const protocol::batch_item& shown);
  /// Stores one message in the table of `readers`, of which `first` is one. The message has the
  /// subject that the clients see. returns: false if their protocol cannot carry it.
  [[nodiscard]] bool store_value(const reader_set& readers, const value_reader& first,
                                 const publication&);
  /// Notes in the trace of a value that it has reached each of the readers, or has failed to.
  static void trace_value(const reader_set& readers, const publication&, bool is_taken);

  delivery_collaborators with_;
  message_writer writer_;
  mqtt_delivery mqtt_{with_, writer_};
};

}  // namespace wirebird::broker
