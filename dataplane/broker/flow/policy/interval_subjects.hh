#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/subjects/subscription.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class interval_values;
struct interval_entry;

/// A message without the parts that differ between its subscriptions.
struct value_view {
  std::string_view headers;
  std::string_view payload;  ///< with its CR LF, or a whole MQTT packet
  std::uint32_t size = 0;    ///< of headers and payload, as the statistics count it
};

/// A counted reference to one copy of a value, which all its readers on a worker share.
class shared_value {
 public:
  shared_value() noexcept = default;
  shared_value(const shared_value&) = delete;
  shared_value& operator=(const shared_value&) = delete;
  shared_value(shared_value&& other) noexcept : copy_(std::exchange(other.copy_, nullptr)) {}
  shared_value& operator=(shared_value&& other) noexcept {
    std::swap(copy_, other.copy_);
    return *this;
  }
  ~shared_value() { reset(); }

  [[nodiscard]] bool empty() const noexcept { return copy_ == nullptr; }
  /// returns: the headers and the payload. requires: not empty(); so for the next two.
  [[nodiscard]] std::string_view text() const noexcept { return copy_->text; }
  [[nodiscard]] value_view view() const noexcept {
    return {text().substr(0, copy_->header_size), text().substr(copy_->header_size), copy_->size};
  }
  /// returns: about the memory that it takes, in steps within which most values of a subject stay.
  [[nodiscard]] std::uint32_t bytes() const noexcept { return bytes_for(copy_->text.size()); }
  [[nodiscard]] static std::uint32_t bytes_for(std::size_t text_bytes) noexcept {
    return static_cast<std::uint32_t>((sizeof(copy) + text_bytes) | 31U) + 1;
  }
  [[nodiscard]] bool equals(const value_view&) const noexcept;
  /// requires: another reference, which is not empty().
  void share(const shared_value& other) noexcept {
    ++other.copy_->holders;
    reset();
    copy_ = other.copy_;
  }
  void reset() noexcept {
    if (copy_ != nullptr && --copy_->holders == 0) delete copy_;
    copy_ = nullptr;
  }

 private:
  friend class interval_subjects;
  struct copy {
    std::string text;
    std::uint32_t header_size = 0;
    std::uint32_t size = 0;
    std::uint32_t holders = 1;
  };

  copy* copy_ = nullptr;
};

/// What the replacement of a waiting value touches, for one subscription and one subject.
struct interval_slot {
  const subscription* by = nullptr;
  shared_value value{};  ///< empty: none waits
  interval_values* client = nullptr;
  interval_entry* entry = nullptr;
  std::uint32_t paid_bytes = 0;  ///< the client is charged for a value of this size
  [[nodiscard]] bool is_waiting() const noexcept { return !value.empty(); }
};

/// A subject that has had a value within the interval of at least one subscription.
struct interval_subject {
  std::string text;
  std::uint64_t account = 0;  ///< of its readers
  std::uint64_t hash = 0;
  std::vector<interval_slot> slots{};  ///< mostly in the order of the fan-out
};

/// The subjects to which an `interval` currently applies, for all clients of a worker. A message
/// is copied once, and the slots of its subject lie side by side. So each further reader costs a
/// few instructions and no search. interval_values owns the slots and pays for the memory.
class interval_subjects {
 public:
  /// lifetime: `hash` outlives this.
  explicit interval_subjects(const subject_hash& hash) noexcept : hash_(hash) {}

  [[nodiscard]] const subject_hash& hash() const noexcept { return hash_; }
  [[nodiscard]] interval_subject* find(std::string_view subject,
                                       std::uint64_t account) const noexcept;
  /// A first value costs many times as much as a replacement. If one round of first values over all
  /// subjects outlasted the interval, the subjects would seem quiet while their next values wait in
  /// the input, and every value would be a first one for good. So no subject counts as quiet while
  /// first values take about all of the worker's time.
  [[nodiscard]] bool is_overloaded(instant now) const noexcept {
    return first_values_paid_at_ > now + first_values_burst;
  }
  void on_first_value(instant now) noexcept {
    first_values_paid_at_ =
        std::clamp(first_values_paid_at_, now, now + 5 * first_values_burst) + first_value_time;
  }
  /// Adds a slot at the end of its subject.
  interval_subject& add_slot(std::string_view subject, std::uint64_t account, interval_slot);
  /// Another slot takes its position. The subject ends with its last slot.
  void remove_slot(interval_subject&, std::uint32_t position) noexcept;
  /// Makes the value the one that waits in this slot. The slot may move, so that the slots follow
  /// the order of the fan-out.
  void store(interval_subject&, std::uint32_t position, const value_view&);
  /// Gives the message of the last store() to the following subscriptions of its fan-out, as long
  /// as they have the next slots and need no check. `publisher` may refuse its own messages.
  /// Adds the replaced values to `conflated`. returns: how many subscriptions have taken it.
  [[nodiscard]] std::size_t store_for_next(std::span<subscription* const>, std::string_view subject,
                                           const value_view&, const subscriber* publisher,
                                           std::uint64_t& conflated, instant now) noexcept;

  std::int64_t clients = 0;  ///< the instances of interval_values, which count themselves

 private:
  static constexpr duration first_value_time = std::chrono::microseconds(10);
  static constexpr duration first_values_burst = std::chrono::milliseconds(100);

  const subject_hash& hash_;
  instant first_values_paid_at_{};
  hash_index<interval_subject> by_text_;  ///< owns the subjects
  shared_value newest_;                   ///< of the last store()
  shared_value spare_;                    ///< a replaced value, whose memory the next copy reuses
  interval_subject* last_subject_ = nullptr;  ///< of the last store(); null if it has ended
  std::uint32_t last_position_ = 0;
};

}  // namespace wirebird::broker
