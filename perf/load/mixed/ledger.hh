// Writes the messages of mixed traffic and accounts for each of their deliveries. It knows no
// transport: wirebird-bench and perf/message_path both use it.
#pragma once

#include "perf/load/messages/sequence_check.hh"
#include "perf/load/mixed/traffic.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace wirebird::load {

class mixed_ledger {
 public:
  /// `window`: how many messages a publisher may be ahead of its oldest incomplete one.
  mixed_ledger(mixed_traffic, std::size_t publishers, std::uint64_t window,
               std::uint64_t run_key = 0);

  [[nodiscard]] const mixed_traffic& traffic() const { return traffic_; }

  /// returns: the publisher's next write, until it has published `limit` messages; empty while its
  /// window is closed. `oldest_elsewhere`: the least oldest() of the other threads' ledgers.
  /// lifetime: until the next call.
  [[nodiscard]] std::string_view publish(std::size_t publisher, std::uint64_t limit,
                                         std::uint64_t oldest_elsewhere = UINT64_MAX);
  /// Another thread's ledger has published so many messages of this publisher.
  void expect(std::size_t publisher, std::uint64_t count);
  /// returns: the number of the publisher's first message that still lacks a delivery.
  [[nodiscard]] std::uint64_t oldest(std::size_t publisher);
  /// returns: whether a payload with these first eight bytes was published or expected.
  [[nodiscard]] bool knows(std::uint64_t first_word) const;
  /// Checks the messages at the front of `bytes` and removes them. Stops at an incomplete message
  /// and at any other line. returns: false if the front is a message that was not sent like that.
  [[nodiscard]] bool check(std::size_t subscriber, std::string_view& bytes);

  [[nodiscard]] std::uint64_t published_by(std::size_t publisher) const {
    return sources_[publisher].next;
  }
  /// Without those of expect().
  [[nodiscard]] std::uint64_t published() const { return published_; }
  [[nodiscard]] std::uint64_t delivered() const { return delivered_; }
  [[nodiscard]] bool all_delivered() const { return delivered_ == due_; }
  /// Deliveries that are still under way count as lost.
  [[nodiscard]] sequence_faults faults() const;

 private:
  struct source {
    std::uint64_t next = 0;
    std::uint64_t oldest = 0;                          ///< all earlier messages are complete
    std::vector<mixed_traffic::delivery_set> missing;  ///< a ring, by sequence number
    std::array<std::uint64_t, mixed_traffic::subscribers> newest{};  ///< that each has received
  };

  struct arrival {
    mixed_traffic::description what;
    std::size_t line_bytes;
    std::size_t payload_offset;
  };

  /// Finds the first messages by their stamps, and prefetches their subjects. The last one may be
  /// incomplete. returns: their number.
  [[nodiscard]] std::size_t find_messages(std::string_view bytes, std::span<arrival> found) const;
  /// returns: false if there is no such message.
  [[nodiscard]] bool record(std::size_t subscriber, std::uint64_t stamp_word);

  mixed_traffic traffic_;
  std::uint64_t window_;
  std::uint64_t run_key_;
  std::uint64_t ring_mask_;
  std::vector<source> sources_;
  std::vector<char> output_;
  std::uint64_t published_ = 0;
  std::uint64_t due_ = 0;
  std::uint64_t delivered_ = 0;
  sequence_faults faults_;
};

}  // namespace wirebird::load
