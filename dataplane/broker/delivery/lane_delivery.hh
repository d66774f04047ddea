#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/output/outlet.hh"
#include "dataplane/broker/lanes/lane_batch.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/message/destinations.hh"
#include "dataplane/broker/message/link_output.hh"
#include "dataplane/broker/message/publication.hh"
#include "protocol/put_text.hh"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

namespace wirebird::broker {

/// Where a message that crosses between workers was published.
struct message_origin {
  unsigned worker = 0;
  std::uint64_t connection = 0;
  std::uint64_t tried = 0;  ///< workers that had no member of the group left, a bit each
};

/// Writes the items of the open batch to the lanes to other workers (lanes/lane_batch.hh).
class lane_delivery {
 public:
  lane_delivery(stored_message_pool& messages, counters& counts, worker_links& lanes) noexcept
      : messages_(messages), counts_(counts), lanes_(lanes) {}

  /// Writes a lane_message. returns: false if the lane is full. requires: suits_outlets().
  [[nodiscard]] bool append(unsigned worker, const publication& message, std::string_view group,
                            bool asks) {
    WIREBIRD_ASSERT(message.suits_outlets());
    const protocol::batch_item& item = message.item;
    const std::string_view subject = item.subject;
    const std::string_view reply = item.reply;
    char* at =
        take(worker, message,
             sizeof(lane_message) + subject.size() + reply.size() + group.size() + item.body_bytes);
    if (at == nullptr) [[unlikely]]
      return false;
    auto& head = *reinterpret_cast<lane_message*>(at);
    head.kind = lane_entry::message;
    head.asks = asks;
    head.subject_bytes = static_cast<std::uint16_t>(subject.size());
    head.reply_bytes = static_cast<std::uint16_t>(reply.size());
    head.group_bytes = static_cast<std::uint16_t>(group.size());
    head.hash = message.hash;
    head.body_bytes = item.body_bytes;
    head.header_size = item.header_size;
    head.total_size = item.total_size;
    at = protocol::put(at + sizeof head, subject);
    if (!reply.empty()) at = protocol::put(at, reply);
    if (!group.empty()) at = protocol::put(at, group);
    std::memcpy(at, item.body, item.body_bytes);
    return true;
  }
  /// returns: room for the finished bytes of one message for a link of another worker, or null if
  /// the lane is full.
  [[nodiscard]] char* take_for_link(std::uint64_t peer, const publication& message,
                                    std::size_t bytes, bool is_leaf, bool asks) {
    lane_outlet& out = lanes_.outlet_to(worker_of_peer(peer));
    auto* head = reinterpret_cast<lane_link_text*>(out.last_text);
    if (static_cast<std::size_t>(out.end - out.at) >= bytes && out.at == out.last_text_end &&
        head->peer == peer && head->asks == asks && head->bytes < text_bytes_max) {
      out.at += bytes;
      ++out.messages;
    } else {
      char* const at = take(worker_of_peer(peer), message, sizeof(lane_link_text) + bytes);
      if (at == nullptr) return nullptr;
      out.last_text = at;
      head = reinterpret_cast<lane_link_text*>(at);
      *head = {lane_entry::text, asks, false, false, is_leaf, 0, peer, 0};
    }
    char* const end = out.at;
    out.last_text_end = end;
    head->has_headers |= message.item.has_headers();
    if (is_reply_of_client(message.item.reply)) head->has_request = true;
    head->bytes += static_cast<std::uint32_t>(bytes);
    head->tally += outlet::tally_of(1, message.item.total_size);
    return end - bytes;
  }

  /// Whether the lanes to these workers, a bit each, take another wide message.
  [[nodiscard]] bool has_room_for_wide(std::uint64_t workers) noexcept;
  /// returns: whether send() will find room on all lanes. requires: a small item for plain
  /// subscriptions.
  [[nodiscard]] bool reserve(const publication&, const destinations& to);
  /// Sends the item to each other worker in `to` whose lane has room, and removes those
  /// destinations. `question`: see lane_item. returns: whether no worker is left. Without
  /// memory to store a large message, the message is lost to the other workers, and counted.
  [[nodiscard]] bool send(publication&, destinations& to, std::uint64_t question);
  /// Sends a message from another worker on, in a record of its own. returns: false if the lane is
  /// full and no more messages can wait for it.
  [[nodiscard]] bool redirect(const publication&, const destination&, const message_origin&,
                              std::uint64_t question);

 private:
  /// The text is copied in one piece, so a longer one would waste the ends of the link's blocks.
  static constexpr std::uint32_t text_bytes_max = 4096;

  /// What one worker has to do with an item.
  struct assignment {
    unsigned worker = 0;
    bool is_for_plain = false;
    std::uint64_t question = 0;
    std::span<const destination> list{};

    /// returns: the size of the list in a record.
    [[nodiscard]] std::size_t bytes() const noexcept;
  };

  /// returns: room for an entry, or null if the lane is full.
  [[nodiscard]] char* take(unsigned worker, const publication& message, std::size_t bytes) {
    lane_outlet& out = lanes_.outlet_to(worker);
    if (static_cast<std::size_t>(out.end - out.at) < bytes) [[unlikely]]
      if (!open_for_small(worker, message, bytes)) return nullptr;
    ++out.messages;
    char* const at = out.at;
    if (at == nullptr) __builtin_unreachable();
    out.at = at + bytes;
    return at;
  }
  /// send() for a large message that still lies in received bytes.
  [[nodiscard]] bool store_and_send(publication&, destinations& to, std::uint64_t question);
  /// These functions return false if the lane is full.
  [[nodiscard]] bool send_charged(const publication&, const assignment&, std::size_t width);
  [[nodiscard]] bool send_item(const publication&, const assignment&);
  [[nodiscard]] bool send_alone(const publication&, const assignment&, const message_origin&);
  [[nodiscard]] bool open(unsigned worker, const publication&, const message_origin&,
                          std::size_t item_bytes);
  /// The same for a small message of this worker.
  [[nodiscard]] bool open_for_small(unsigned worker, const publication&, std::size_t item_bytes);
  /// Begins the record in an outlet that has just been opened.
  static lane_batch& write_head(lane_outlet&, const publication&, const message_origin&,
                                bool is_busy) noexcept;
  /// `bodies_bytes` is 0 if the record refers to the stored message.
  static void write(lane_outlet&, const publication&, const assignment&,
                    std::size_t bodies_bytes) noexcept;
  [[nodiscard]] message_origin origin_of(const publication&) const noexcept;

  stored_message_pool& messages_;
  counters& counts_;
  worker_links& lanes_;
};

}  // namespace wirebird::broker
