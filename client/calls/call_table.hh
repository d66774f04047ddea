#pragma once

#include "client/clock.hh"
#include "client/include/wirebird.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::client {

/// What a call's present request is. It decides how the reply is read.
enum class call_step : std::uint8_t {
  request,
  api_request,  ///< the reply may be an error of JetStream
  store,
  get_direct,
  get_from_leader,
  create,
  create_get_direct,  ///< the key has an entry, which may be a deletion
  create_get_from_leader,
  for_reader,  ///< the tag is the ID of a consumer or a watch
};

/// One call. It can take several requests, of which one at a time is open.
struct call {
  enum class state : std::uint8_t {
    free,
    waiting,   ///< for the reply
    answered,  ///< the reply has arrived, so no timeout or disconnect can end the call
    failed,    ///< its outcome has yet to be taken
  };

  std::uint64_t tag = 0;
  clock::time_point deadline{};
  call_step step = call_step::request;
  std::string subject{};  ///< of the present request
  // What later requests need.
  std::string bucket{}, key{}, value{};
  std::uint64_t revision = 0;

  // These belong to the table.
  state now = state::free;
  std::uint64_t number = 0;  ///< of the present request, in the order of sending
  std::uint32_t slot = 0;
  std::uint32_t position = 0;  ///< in the heap
  call* next = nullptr;        ///< among the free or the failed calls
  wirebird_status failure = WIREBIRD_OK;
  std::string reason{};
};

/// The open calls of one client, by their tokens and by their deadlines. It reuses its slots with
/// their texts, so it allocates only for a new maximum. A reference to a call stays valid.
///
/// Invariants: a call is in the heap exactly while it waits, and in the queue of failures exactly
/// while it is failed. A token names one request, so a late or repeated reply finds no call.
class call_table {
 public:
  static constexpr int slot_bits = 24;
  static constexpr int slots_max = 1 << slot_bits;

  /// The calls that are not free.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// A free call for the caller to fill in. It stays free until await_reply().
  [[nodiscard]] call& spare();
  /// The token for the next request of this call.
  [[nodiscard]] std::uint64_t next_token(const call& of) const noexcept {
    return (last_number_ + 1) << slot_bits | of.slot;
  }
  /// The request with the next token has been sent. requires: the call is spare() or answered.
  void await_reply(call&) noexcept;
  [[nodiscard]] std::uint64_t last_number() const noexcept { return last_number_; }
  /// returns: the call that waits for this token or has been answered on it, or null.
  [[nodiscard]] call* find(std::uint64_t token) noexcept;

  /// These two require a call that waits.
  void mark_answered(call&) noexcept;
  void fail(call&, wirebird_status, std::string_view reason);
  /// Fails all waiting calls, in the order of their requests.
  void fail_all(wirebird_status, std::string_view reason);
  /// The earliest deadline of a waiting call.
  [[nodiscard]] clock::time_point deadline() const noexcept {
    return heap_.empty() ? clock::time_point::max() : heap_.front()->deadline;
  }
  /// The first has the earliest deadline.
  [[nodiscard]] std::span<call* const> waiting() const noexcept { return heap_; }
  [[nodiscard]] const std::deque<call>& all() const noexcept { return slots_; }

  /// The call that has failed first, or null.
  [[nodiscard]] call* first_failed() const noexcept { return first_failed_; }
  /// requires: the call is answered, or is first_failed().
  void release(call&) noexcept;

 private:
  void remove_from_heap(call&) noexcept;
  /// Puts the call into the hole at `position`, or wherever above or below that it belongs.
  void settle(call&, std::size_t position) noexcept;
  void enqueue_failure(call&, wirebird_status) noexcept;

  std::deque<call> slots_;
  std::vector<call*> heap_;  ///< the earliest deadline first; it has space for all slots
  call* free_ = nullptr;
  call* first_failed_ = nullptr;
  call* last_failed_ = nullptr;
  std::size_t size_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace wirebird::client
