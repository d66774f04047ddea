#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// The messages of group commit between the first worker and wirebird-keeper, on a stream socket.
/// Each has a byte for its event, a byte for its scope, and two texts that end with a zero byte.
namespace wirebird::protocol {

/// The part of the store that a message is about.
enum class commit_scope : char {
  /// No file. The answer follows the announcement of every stream and log that exists by now.
  names = 'n',
  stream = 's',     ///< the messages and the description of a file stream
  consumers = 'c',  ///< the descriptions of that stream's consumers
  account = 'a',    ///< all held streams of an account
  /// The Raft log of a replicated file stream. It has the group's name and no account. The empty
  /// name stands for all such logs.
  log = 'l',
};

enum class commit_event : char {
  /// The worker's only message. It asks the keeper to sync what the engine has written so far. The
  /// worker has at most one open request for each scope, account and name.
  request = '?',
  // The answers to a request.
  synced = 'S',
  failed = 'F',
  // Announcements of a stream or a log.
  held = 'H',        ///< It is new, so no sequence number of it is known to be on the disk.
  replicated = 'R',  ///< Its Raft log makes it durable.
  exempt = 'X',      ///< It is gone, or has `persist_mode: async`.
  // For monitoring. The name is the duration of the sync in nanoseconds.
  sync_succeeded = 'T',
  sync_failed = 'E',
  has_barrier = 'B',
  /// The last engine has ended, and all that it wrote is on the disk.
  finished = 'Z',
};

/// The name of a Raft group shows its kind, its first size and its storage, as in `S-R3F-a1b2c3d4`.
[[nodiscard]] constexpr bool is_group_of_file_stream(std::string_view group) noexcept {
  return group.starts_with("S-R") && group.size() > 6 && group.substr(4).starts_with("F-");
}

/// returns: the name of the group if this is the subject for entries or for votes of a replicated
/// file stream, and otherwise an empty text.
[[nodiscard]] constexpr std::string_view raft_group_of(std::string_view subject) noexcept {
  if (subject.starts_with("$NRG.AE."))
    subject.remove_prefix(std::string_view("$NRG.AE.").size());
  else if (subject.starts_with("$NRG.V."))
    subject.remove_prefix(std::string_view("$NRG.V.").size());
  else
    return {};
  return is_group_of_file_stream(subject) ? subject : std::string_view();
}

struct commit_message {
  commit_event event{};
  commit_scope scope = commit_scope::names;
  std::string_view account{};
  std::string_view name{};
};

inline void append_commit_message(std::string& output, const commit_message& message) {
  output += static_cast<char>(message.event);
  output += static_cast<char>(message.scope);
  output.append(message.account).append(1, '\0').append(message.name).append(1, '\0');
}

/// Takes one message from the front of `input`. returns: nothing if it is incomplete.
[[nodiscard]] inline std::optional<commit_message> take_commit_message(
    std::string_view& input) noexcept {
  const std::size_t middle = input.find('\0', 2);
  const std::size_t end = middle == input.npos ? middle : input.find('\0', middle + 1);
  if (end == input.npos) return std::nullopt;
  const commit_message message{commit_event{input[0]}, commit_scope{input[1]},
                               input.substr(2, middle - 2),
                               input.substr(middle + 1, end - middle - 1)};
  input.remove_prefix(end + 1);
  return message;
}

}  // namespace wirebird::protocol
