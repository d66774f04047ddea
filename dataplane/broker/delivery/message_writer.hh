#pragma once

#include "dataplane/broker/api/message_taps.hh"
#include "dataplane/broker/connection/output/traffic_counts.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/replies/routed_replies.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace wirebird::broker {

/// Publishes a message of the server after the present fan-out.
using message_poster =
    std::function<void(account_state&, std::string_view subject, std::string_view payload)>;

/// What the deliveries to clients and links use.
struct delivery_collaborators {
  const options& rules;
  const message_taps& taps;
  counters& counts;
  local_accounts& tenants;
  open_batch& batch;
  stored_message_pool& messages;
  const memory_budget& memory_use;
  slow_consumer_eviction& eviction;
  routed_replies& routed;
  std::vector<char>& subject_buffer;
  const std::unique_ptr<recent_interest>& recent;
  const message_poster& post;
  const struct search_place& place;
};

/// The ways in which messages enter the send queue of a client or a link. The caller spells the
/// front, which is the text of the operation before the body. One worker.
class message_writer {
 public:
  explicit message_writer(const delivery_collaborators& with) noexcept : with_(with) {}

  /// Whether the connection can take so many bytes of these messages without a check of each one.
  /// Closes its outlet.
  [[nodiscard]] bool takes_unchecked(subscriber& target, bool has_headers,
                                     std::size_t bytes) const {
    if (!target.is_open()) return false;
    const std::size_t open_bytes = target.output().open_bytes();
    const delivery_terms& conditions = target.terms();
    return (conditions.headers || !has_headers) && conditions.replies == nullptr &&
           !target.would_lag(bytes) && (!with_.taps.is_any || !is_tapped(conditions)) &&
           (bytes < open_bytes || !with_.memory_use.output_is_full());
  }

  /// returns: where to write the front that the next two functions use.
  [[nodiscard]] char* new_front(std::size_t bytes) {
    if (front_.size() < bytes + front_padding) front_.resize(bytes + front_padding);
    front_bytes_ = bytes;
    return front_.data();
  }
  /// Writes all messages of an item. returns: the number for which there was memory.
  [[nodiscard]] std::uint32_t write_repeats(stream::send_queue&, const protocol::batch_item&);
  /// Writes the first message, whatever its size, and without its headers if the connection takes
  /// none. returns: false without memory.
  [[nodiscard]] bool write_one(subscriber& target, const publication&);

  /// Counts messages that were not written through the outlet, and applies back-pressure.
  [[gnu::always_inline]] void on_written(subscriber& target, account_state& account,
                                         std::size_t messages, std::size_t bytes,
                                         bool is_shared = false) {
    const open_batch& batch = with_.batch;
    count_output(with_.counts, account, target.terms().link, messages, bytes,
                 target.terms().is_control);
    target.on_delivered(messages, bytes, batch.is_bulk, batch.received, batch.now, is_shared);
    if (target.lags()) [[unlikely]]
      throttle(target, messages, bytes);
    target.after_messages(batch);
  }

 private:
  [[nodiscard]] bool is_tapped(const delivery_terms& conditions) const noexcept {
    return with_.rules.trace || conditions.link == link_class::leaf ||
           (conditions.link == link_class::none && !conditions.is_mqtt);
  }
  void throttle(subscriber& target, std::size_t messages, std::size_t bytes) const;

  /// For moves of a fixed width, and for the size of a message that has lost its headers.
  static constexpr std::size_t front_padding = 32;

  delivery_collaborators with_;
  std::vector<char> front_;
  std::size_t front_bytes_ = 0;
};

}  // namespace wirebird::broker
