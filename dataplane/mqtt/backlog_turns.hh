#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace wirebird::mqtt {

/// A consumer with a backlog sends its whole window as soon as it has a subscriber. If a fleet
/// returned at once, these bursts would fill JetStream's memory and its link. So the consumers of
/// one store start in turns, the smallest backlog first. A turn ends when its burst has reached the
/// server, and does not wait for the device.
class backlog_turns {
 public:
  /// The turn of one consumer. Its owner has to call end().
  struct turn {
    std::size_t messages = 0;  ///< that have yet to arrive; 0: there is no turn
    std::uint64_t number = 0;  ///< 0 once it has begun
  };

  explicit backlog_turns(worker_services& worker) noexcept : worker_(worker) {}

  /// Calls `begin` in a later step, unless end() comes first. requires: no turn, and a message.
  void wait(turn&, std::size_t messages, continuation begin);
  /// requires: the turn has begun.
  void on_message(turn&, std::size_t bytes);
  /// Accepts a turn in any state.
  void end(turn&);
  /// A session now needs `after` bytes in place of `before` for the places of waiting messages. No
  /// turn begins while all places take too much of the heap.
  void change_place_bytes(std::size_t before, std::size_t after);

 private:
  struct waiter {
    turn* own;
    continuation begin;
  };

  [[nodiscard]] bool may_begin() const noexcept;
  void serve_soon();

  worker_services& worker_;
  std::map<std::pair<std::size_t, std::uint64_t>, waiter> waiting_;  ///< by messages and number
  std::uint64_t last_number_ = 0;
  std::size_t expected_messages_ = 0;  ///< of the turns that have begun
  /// JetStream does not say how large a backlog is. This follows the largest recent messages.
  std::size_t message_bytes_ = std::size_t{1024} * 1024;
  std::size_t place_bytes_ = 0;
  bool will_serve_ = false;
};

}  // namespace wirebird::mqtt
