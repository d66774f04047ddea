#pragma once

#include "control/keeper/account_requests.hh"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace wirebird::agent {

/// Follows the messages that the engine has read, but has yet to store. The engine queues them for
/// each stream, and discards these queues when it stops.
///
/// A stream is finished when its queue is empty, or when it has stored as many messages as the
/// queue held at the first look. So publishers that go on do not prolong the wait.
class stream_queues {
 public:
  enum class state : std::uint8_t { finished, advancing, stalled };

  /// `is_listed`: whether the engine can list its queues. If not, a stream is finished as soon as
  /// it has stored nothing between two looks.
  explicit stream_queues(bool is_listed) noexcept : is_listed_(is_listed) {}

  /// Asks the engine, which blocks for a few seconds at most. One that does not answer is stalled.
  [[nodiscard]] state look(const engine_access&);

 private:
  /// By the name of a stream's queue.
  using counts = std::map<std::string, std::uint64_t>;

  struct stream {
    std::uint64_t queued = 0;  ///< at the first look, less those that have been stored since
    std::optional<std::uint64_t> sequence{};
  };

  /// returns: whether a stream has stored a message, or is finished.
  bool follow(const counts& sequences);

  bool is_listed_;
  std::optional<std::map<std::string, stream>> unfinished_;
};

}  // namespace wirebird::agent
