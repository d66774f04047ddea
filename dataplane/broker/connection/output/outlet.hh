#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/output/fanout_guard.hh"
#include "dataplane/broker/connection/output/publisher_ref.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::broker {

class subscriber;

/// A write cursor into the send queue of one connection.
///
/// Opening the outlet checks everything that a delivery depends on: the state of the connection,
/// echo, headers, lag and memory. While the outlet is open, one comparison with its end stands for
/// all these checks. Closing it commits the bytes, counts the messages and asks for a flush. Any
/// other use of the send queue closes the outlet first, and so does the end of the batch.
struct outlet {
  /// The last write of a message may reach this far beyond the message.
  static constexpr std::size_t slack_bytes = 1;

  [[nodiscard]] bool has_room(std::size_t bytes, bool has_headers) const noexcept {
    return static_cast<std::ptrdiff_t>(bytes) <= ends[has_headers ? 1 : 0] - at;
  }
  /// returns: where the messages have to be written. requires: has_room().
  [[nodiscard]] char* take(std::size_t bytes, std::uint64_t added) noexcept {
    WIREBIRD_ASSERT(begin != nullptr);
    WIREBIRD_ASSERT(has_room(bytes, false) || has_room(bytes, true));
    tally += added;
    at += bytes;
    return at - bytes;
  }
  /// The messages, and the bytes of their headers and payloads, are counted with one addition.
  [[nodiscard]] static std::uint64_t tally_of(std::uint32_t messages,
                                              std::uint32_t bytes) noexcept {
    return std::uint64_t{messages} << 32U | bytes;
  }

  char* at = nullptr;
  std::array<char*, 2> ends{};  ///< for a message without headers, and for one with headers
  char* begin = nullptr;        ///< null while the outlet is closed
  std::uint64_t tally = 0;
};

/// What the messages in the open outlets of one worker have in common.
struct open_batch {
  publisher_ref from;
  instant received{};
  instant now{};
  bool is_bulk = false;    ///< the output of wide fan-outs need not be flushed at once
  bool has_links = false;  ///< among `opened`
  fanout_guard guard;
  std::vector<subscriber*> opened;  ///< may list a connection twice
  subscriber* asked = nullptr;      ///< a list of those that have got requests through an outlet
};

}  // namespace wirebird::broker
