#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

/// Messages to one subject that are about to be written to a link.
struct offered_publishes {
  std::string_view subject;
  std::string_view reply;  ///< of the first one
  std::size_t count = 1;
  std::size_t bytes = 0;  ///< of their headers and payloads
};

/// Decides which messages a lagging link to the storage engine drops. All streams share that link,
/// so it cannot be closed like a slow consumer.
///
/// Publishers wait while the engine makes progress. Messages are dropped only where that does not
/// bound the output: the engine has stalled, or they come from another server that does not wait.
/// Even then each subject may use a part of a reserve, so that only flooded subjects lose messages.
class engine_backlog {
 public:
  struct link_state {
    std::uint64_t taken = 0;    ///< the begin of the send queue
    std::uint64_t sent = 0;     ///< its end
    std::uint64_t reserve = 0;  ///< in bytes, for all subjects
    bool is_stalled = false;    ///< the engine takes no bytes
    bool is_overrun = false;    ///< the output is at its limit, and the publisher cannot wait
  };

  /// returns: whether the messages are to be dropped. Raft and API traffic never is.
  [[nodiscard]] bool drops(const offered_publishes&, const link_state&) noexcept;
  /// returns: true only for the first call since the reserve was renewed.
  [[nodiscard]] bool is_first_drop() noexcept;

 private:
  std::array<std::uint64_t, 256> used_by_subject_{};  ///< of the reserve, by hash
  std::uint64_t used_ = 0;
  std::uint64_t renewed_at_ = 0;  ///< the reserve is whole again once the engine has taken this
  bool has_dropped_ = false;
};

}  // namespace wirebird::broker
