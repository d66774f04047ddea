#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/engine/commit/held_queue.hh"
#include "dataplane/engine/commit/statistics.hh"
#include "dataplane/engine/commit/storage_claim.hh"
#include "protocol/commit_messages.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::engine {

/// Knows the file streams that the keeper has announced, and which held message waits for which
/// request to the keeper. It does no input or output. On the worker's thread.
///
/// The engine writes a file before it sends a message about it. A request that leaves after such a
/// message has arrived therefore covers that write. A message's *ticket* is the number of that
/// request. The messages that arrive during one request share the next one, and so one sync.
///
/// Invariants:
/// - An entry waits in at most one list: for the names, then for its stream, then for the
///   descriptions of the stream's consumers.
/// - The messages of a stream up to its `released` sequence number are on the disk, and no read of
///   one of them waits for that stream.
/// - While names are requested, every claim waits, because it may be about a new stream.
class sync_waits {
 public:
  /// The argument outlives this object.
  explicit sync_waits(commit_statistics& statistics);

  /// A stream may have been created.
  void request_names() { static_cast<void>(take_ticket(names_)); }
  [[nodiscard]] bool awaits_names() const noexcept { return names_->second.is_busy(); }
  /// Whether the keeper has announced a file stream or log in any account, or in this one.
  [[nodiscard]] bool has_streams() const noexcept { return !stream_counts_.empty(); }
  [[nodiscard]] bool has_streams_in(std::string_view account) const {
    return stream_counts_.contains(account);
  }
  [[nodiscard]] bool has_stream(std::string_view account, std::string_view name) const;

  /// Whether a message with this claim has to wait.
  [[nodiscard]] bool must_wait(std::string_view account, const storage_claim&);
  /// Releases or drops the entry in its queue when its time has come, which may be at once.
  void add(held_entry&, std::string_view account, const storage_claim&);
  /// Releases all reads and log entries before their sync, to bound the memory.
  void release_early();
  /// Does so for a message that is not held.
  void on_passed_early(claim_kind);
  /// Forgets the entries of a queue that is about to be cleared.
  void forget(const held_queue&);

  [[nodiscard]] bool has_requests() const noexcept { return !due_.empty(); }
  void append_requests(std::string& output, instant now);
  /// requires: the message is an answer or an announcement.
  void on_message(const protocol::commit_message&);
  /// Forgets the keeper, and releases or drops all entries.
  void reset(bool is_all_synced);

 private:
  using key = std::tuple<protocol::commit_scope, std::string, std::string>;  ///< name, account

  /// The requests for one key.
  struct sync_point {
    [[nodiscard]] bool is_open() const noexcept { return answered < sent; }
    [[nodiscard]] bool is_busy() const noexcept { return answered < wanted; }

    // These count requests: answered <= sent <= wanted, and each exceeds the previous by 1 at most.
    std::uint64_t answered = 0;
    std::uint64_t sent = 0;
    std::uint64_t wanted = 0;
    instant sent_at{};
    std::vector<held_entry*> waiting;
    protocol::commit_event announced = protocol::commit_event::exempt;
    std::uint64_t released = 0;
    /// `released` starts again with each term of a log, and with each creation of a stream.
    std::uint64_t term = 0;
  };
  using points = std::map<key, sync_point, std::less<>>;
  using point = points::iterator;

  [[nodiscard]] point find(protocol::commit_scope, std::string_view account, std::string_view name);
  [[nodiscard]] point make(protocol::commit_scope, std::string_view account, std::string_view name);
  /// returns: what the claim waits for once the names are known, or the end of `points_`.
  [[nodiscard]] point awaited(std::string_view account, const storage_claim&);
  /// returns: the number of a request that has not been sent yet.
  [[nodiscard]] std::uint64_t take_ticket(point);
  void on_names_known(held_entry&);
  void on_answer(point, bool is_synced);
  void on_stream_synced(held_entry&);
  void announce(const protocol::commit_message&);
  void erase_if_unused(point);
  void show_oldest_request() noexcept;

  commit_statistics& statistics_;
  points points_;
  point names_;
  std::vector<point> due_;  ///< they want a request, and have no open one
  std::multiset<instant> open_since_;
  std::map<std::string, std::size_t, std::less<>> stream_counts_;  ///< by account
  bool may_have_early_ = false;  ///< release_early() may find an entry
};

}  // namespace wirebird::engine
