// With --only, subscribers in another process cannot see what the publishers have sent. So each
// publisher sends a mark before its first message and behind its last. A mark travels on the
// publisher's connection, and so keeps its place among the messages.
#pragma once

#include "perf/load/messages/message_reader.hh"
#include "perf/load/options.hh"
#include "perf/load/wire/connection.hh"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::load {

/// The reader passes a message of this size on as a whole.
inline constexpr std::size_t mark_bytes_max = 16 * 1024;

struct run_mark {
  std::uint64_t run_key = 0;
  std::uint64_t publisher = 0;  ///< below `publishers`
  std::uint64_t publishers = 0;
  std::uint64_t subjects = 0;
  bool in_turn = false;
  std::uint64_t size = 0;  ///< of a payload; enough for its stamp
  std::string header_lines{};
  /// Names the clock of the due times in the payloads. It is empty if they have none.
  std::string clock{};
  std::uint64_t unmeasured = 0;  ///< how many of the publisher's messages are the warm-up
  bool is_end = false;
  std::uint64_t sent = 0;  ///< at the end
};

/// This subject has two more tokens than --subject, so no subscription of a load matches it.
[[nodiscard]] std::string mark_subject(const options&);
/// returns: a name that processes share exactly if they share now_ns(); empty if that is unknown.
[[nodiscard]] std::string clock_name();

/// returns: the whole PUB operation.
[[nodiscard]] std::string begin_mark(const options&, std::uint64_t publisher);
/// Returns when the server has read the mark, and so all messages. returns: why it has not.
/// requires: the connection has no unsent output.
[[nodiscard]] std::optional<std::string> send_end_mark(const options&, std::uint64_t publisher,
                                                       std::uint64_t sent, const connection&,
                                                       message_reader&, std::span<char> scratch);
/// returns: nothing unless the payload is a valid mark.
[[nodiscard]] std::optional<run_mark> mark_in(std::string_view payload);

}  // namespace wirebird::load
