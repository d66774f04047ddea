// What a JetStream run has published since its last verification, and the check of what comes back.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

/// Any thread may count.
struct fault_counts {
  std::atomic<std::uint64_t> unanswered{0};
  std::atomic<std::uint64_t> lost{0};
  std::atomic<std::uint64_t> duplicated{0};
  std::atomic<std::uint64_t> reordered{0};
  std::atomic<std::uint64_t> garbled{0};

  [[nodiscard]] bool any() const {
    return unanswered + lost + duplicated + reordered + garbled > 0;
  }
};

/// The messages of a run have consecutive ids, and the id determines every byte of the payload.
///
/// Invariant: the ledger has an entry for each id from first_id() up to end_id(), and at most
/// `capacity` of them. Only the thread that has claimed an id writes its entry. The functions that
/// read entries, and clear(), require that no publish is under way.
class message_ledger {
 public:
  /// `content`: what each payload has behind its first 8 bytes; empty: random letters.
  /// requires: `payload_size` is at least 8, and that of `content` if there is one.
  message_ledger(std::uint64_t run_key, std::size_t payload_size, std::uint64_t capacity,
                 std::string_view content = {});

  /// returns: the id of the client's next message, or nothing if the ledger is full.
  [[nodiscard]] std::optional<std::uint64_t> claim(std::uint32_t client);
  /// `sequence`: where the stream has stored the message.
  void acknowledge(std::uint64_t id, std::uint64_t sequence);
  /// For a message that is sent again, and so may follow later ones of its client.
  void waive_order(std::uint64_t id);
  /// Drops the entries. The ids go on.
  void clear();

  [[nodiscard]] std::size_t payload_size() const { return payload_size_; }
  void append_payload(std::uint64_t id, std::string& out) const;
  /// returns: nothing unless the run has published exactly these bytes at some time.
  [[nodiscard]] std::optional<std::uint64_t> id_of(std::string_view payload) const;

  [[nodiscard]] std::uint64_t first_id() const { return first_id_; }
  [[nodiscard]] std::uint64_t end_id() const;
  [[nodiscard]] std::uint64_t size() const { return end_id() - first_id_; }
  [[nodiscard]] bool is_full() const { return size() == capacity_; }
  [[nodiscard]] std::uint64_t sequence_of(std::uint64_t id) const;
  /// returns: how many messages the stream has stored before an earlier one of the same client.
  [[nodiscard]] std::uint64_t count_reordered() const;

 private:
  struct entry {
    std::uint64_t sequence;
    std::uint32_t client;
    bool has_order;
  };

  [[nodiscard]] std::string_view filler_of(std::uint64_t stamp) const;

  std::uint64_t run_key_;
  std::size_t payload_size_;
  std::uint64_t capacity_;
  std::size_t filler_count_;
  std::string letters_;               ///< each payload continues with a part of these
  std::unique_ptr<entry[]> entries_;  ///< a short run touches only the first pages
  std::uint64_t first_id_ = 0;
  std::atomic<std::uint64_t> next_id_{0};  ///< failed claims raise it beyond end_id()
};

/// Checks that one consumer delivers each message of a ledger once, unchanged, and with the
/// sequence number of its acknowledgement. Any thread may call on_message(). The ledger must not
/// change.
class delivery_check {
 public:
  delivery_check(const message_ledger& ledger, fault_counts& faults)
      : ledger_(ledger), faults_(faults), seen_(ledger.size()) {}

  /// returns: the id of an unchanged message.
  std::optional<std::uint64_t> on_message(std::uint64_t sequence, std::string_view payload);
  /// Counts the messages that have not come. requires: all fetches are complete.
  void finish();

 private:
  const message_ledger& ledger_;
  fault_counts& faults_;
  std::vector<std::atomic<bool>> seen_;
  std::atomic<std::uint64_t> garbled_{0};
};

}  // namespace wirebird::load
