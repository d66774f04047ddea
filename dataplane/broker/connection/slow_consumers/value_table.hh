#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/connection/slow_consumers/value_reader.hh"
#include "dataplane/broker/connection/slow_consumers/value_row.hh"
#include "dataplane/broker/subjects/hash_index.hh"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class interval_group;
class value_writer;

/// The last values of one pattern on one worker, with a row for each subject. A new value touches
/// one row, however many readers there are. A release appends the row to a log, in which each
/// reader has a cursor, so a reader that is behind needs no memory of its own.
///
/// Two numberings are involved. Each stored value gets the next *sequence* number, and each release
/// gets the next *position*. A log entry is *current* until its row is released again.
///
///     sequence  0 ...... joined_sequence ...... flushed_sequence ...... last_sequence_
///     position  0 ...... caught_up_position ... cursor ................ last_position_
///                                                      \__ unneeded_releases lie here
///
///     log_      | rows are erased | all readers have passed | some reader needs the text |
///               0                 first_live_               first_unread_                size()
///
/// Invariants, which verify() checks after each public call in a build with assertions:
///  1. The counters of each reader are ordered as in the first two lines of the diagram, and its
///     `unneeded_releases` is at most `last_position_ - cursor`.
///  2. A reader is in its client's list of unflushed readers exactly if its `flushed_sequence` is
///     below `last_sequence_`. It is in the list of readers that are behind if its
///     `caught_up_position` is below `last_position_`.
///  3. The two lists of readers ascend by `flushed_sequence` and by `caught_up_position`, and the
///     rows ascend by `last_sequence`. A search can therefore begin at one end and stop early.
///  4. Each row has exactly one current entry, at or behind `first_live_`. Its released value has
///     a text exactly if that entry is at or behind `first_unread_`. Otherwise every cursor has
///     passed the entry.
///  5. `bytes_` and `waiting_bytes_` are the sums over the rows. Each waiting value fits its row's
///     reservation, and its row is in an interval.
///
/// Each value that is offered to a reader is finally delivered, conflated or lost. A value is
/// conflated if a newer one replaces it while it waits, or if the cursor skips its outdated entry.
/// The first kind is counted once for all readers, in replaced_values().
///
/// Example, with an interval of 100 ms and a reader that does not read until 200 ms:
///
///     time  event                sequence  log afterwards      effect
///        0  A1 and B1 arrive     1, 2      1:A 2:B             both are released at once
///       10  A2 arrives           3                             A2 waits
///       20  A3 arrives           4                             A3 replaces A2
///      100  A's interval ends              1:(A) 2:B 3:A       A3 is released; entry 1 is outdated
///      200  the reader is served                               it gets B1 and A3; its cursor is 3
///
/// Four values were offered: two were delivered, A2 was replaced, and A1 was skipped. Had the
/// reader sent a PING at 30 ms, flush() would have written B1 and A3, and set its
/// `flushed_sequence` to 4 and its cursor to 2. Release 3 would then have raised its
/// `unneeded_releases` to 1, so that the cursor passes A3 without sending or counting it again.
class value_table {
 public:
  /// The readers in `by_catch_up` begin to read this table. requires: their progress is zero.
  /// lifetime: all arguments outlive this.
  value_table(interval_group&, table_readers& owner, reader_list<catch_up_order_tag>& by_catch_up);
  value_table(const value_table&) = delete;
  value_table& operator=(const value_table&) = delete;
  /// store() can erase the last row without a call of expire(), and so leave a retainer behind.
  ~value_table() { set_retainer(nullptr); }

  /// returns: about the memory of a table with a single message, including its subject.
  [[nodiscard]] static constexpr std::size_t bytes_with_one_row(std::size_t bytes) noexcept {
    return sizeof(value_table) + row_bytes + bytes;
  }

  [[nodiscard]] bool empty() const noexcept { return rows_.empty(); }
  /// The memory that waits for this reader. In a shared table, that is the waiting values and the
  /// releases beyond the reader's cursor, and not what the table keeps for other readers.
  [[nodiscard]] std::size_t pending_bytes(const value_reader&) const noexcept;
  /// The waiting values that newer ones have replaced. See interval_client::exclude_replaced().
  [[nodiscard]] std::uint64_t replaced_values() const noexcept { return replaced_values_; }

  /// The reader gets only later values. requires: it has just been appended to `by_catch_up`.
  void add(value_reader&);
  /// requires: the reader has just been erased from `by_catch_up`.
  void remove(value_reader&, instant now);

  /// Takes a value for all readers, or counts it as lost for each. No reader leaves meanwhile.
  void store(std::string_view subject, const value_view&, instant now);
  /// returns: the number of readers that this has woken.
  std::size_t on_interval_end(value_row&, instant now);

  /// Writes the releases that the reader lacks. returns: false if the writer has refused one.
  [[nodiscard]] bool serve(value_reader&, value_writer&, instant now);
  /// Writes the newest value of each subject, also if it waits. requires: a writer that takes all.
  void flush(value_reader&, value_writer&, instant now);
  /// The same for one subject, whose waiting value is released for all readers.
  void flush_subject(value_reader&, std::string_view subject, value_writer&, instant now);

 private:
  struct log_entry {
    std::uint64_t position = 0;
    value_row* row = nullptr;
    std::uint64_t logged_bytes = 0;  ///< the table's `logged_bytes_` before this release
    [[nodiscard]] bool is_current() const noexcept { return row->position == position; }
  };
  /// What happens to a reader that still needs a release that is about to be freed.
  enum class slow_readers : std::uint8_t { keep_value, lose_value };
  /// A row and its entries in the index and the log.
  static constexpr std::size_t row_bytes = 320;
  /// A row keeps a reservation of up to this size after a release, so that its next value fits.
  static constexpr std::size_t kept_reservation_max = 512;

  [[nodiscard]] static std::size_t bytes_of(const value_row& row) noexcept {
    return row_bytes + row.subject.size() + row.reserved_bytes;
  }
  [[nodiscard]] value_row* find(std::string_view subject, std::uint64_t hash) const noexcept;
  [[nodiscard]] value_row& add_row(std::string_view subject, std::uint64_t hash);
  /// Calls `visit` for each reader whose `flushed_sequence` is at least `sequence`.
  void for_each_flushed_since(std::uint64_t sequence, const auto& visit);
  /// Counts a waiting value as replaced for the readers that have not received it.
  void count_replaced(const table_value&);
  /// The value does not fit, so all readers lose it. `row` may be null.
  void drop(value_row* row, const value_view&, instant now);
  /// Releases the waiting value. returns: as on_interval_end().
  std::size_t release(value_row&, instant now);
  /// Whether the reader still needs the last release of the row, which it is about to pass.
  [[nodiscard]] bool needs(const value_reader&, const value_row&) const noexcept;
  void forget_early_deliveries(const value_reader&);
  /// Moves the cursor. Of the releases on the way, all but `counted` ones are conflated or
  /// unneeded.
  void move_cursor(value_reader&, std::uint64_t position, std::uint64_t counted);
  void on_caught_up(value_reader&, instant now);

  // The functions from here on are in value_table_memory.cc.
  /// Whether the limits admit a value of so many bytes. `row` may be null.
  [[nodiscard]] bool has_capacity(const value_row* row, std::string_view subject, std::size_t bytes,
                                  instant now) const noexcept;
  /// The tables that a client reads alone share one limit. returns: the sums that it applies to.
  [[nodiscard]] const table_bytes& limited_bytes() const noexcept;
  /// returns: the first reader that has not passed the last release of this row, or null.
  [[nodiscard]] value_reader* first_behind(const value_row&) const noexcept;
  /// The reader passes that release without getting it. requires: it has passed all older ones.
  void skip(value_reader&, const value_row&, instant now);
  /// Frees the oldest released text. returns: false if there is none, or if it has to stay.
  bool free_oldest_text(slow_readers, instant now);
  /// Erases the row with the oldest release, if it is quiet. returns: as free_oldest_text().
  bool erase_oldest_row(slow_readers, instant now);
  /// Whether the shared tables, including this one, may keep their quiet rows for a slow client.
  [[nodiscard]] bool may_retain(const interval_client&) const noexcept;
  /// Erases the rows that no reader needs, and those that a reader keeps beyond its client's limit.
  /// A client that is `leaving` may be half destroyed, so it loses nothing.
  void expire(instant now, const interval_client* leaving = nullptr);
  /// Counts the table in interval_client::retained_bytes() of this client, which may be null.
  void set_retainer(interval_client*) noexcept;
  void compact_log();
  /// Replaces one part of `bytes_` by another.
  void account(const table_bytes& before, const table_bytes& after) noexcept;
  void reserve(value_row&, std::size_t bytes) noexcept;
  void update_sole_client() noexcept;
  /// Ends each public call: updates the charge of the account, and checks the invariants.
  void finish_call() noexcept;

  // These functions are in value_table_checks.cc.
  void verify() noexcept;
  void verify_readers() const noexcept;
  void verify_rows() const noexcept;

  interval_group& group_;
  table_readers& owner_;
  reader_list<catch_up_order_tag>& by_catch_up_;
  reader_list<flush_order_tag> by_flush_;
  std::uint32_t reader_count_ = 0;
  std::uint32_t unverified_calls_ = 0;
  std::list<value_row> rows_;
  hash_index<value_row> by_subject_;
  std::vector<log_entry> log_;
  std::size_t first_live_ = 0;  ///< earlier entries may point to rows that have been erased
  std::size_t first_unread_ = 0;
  std::uint64_t last_sequence_ = 0;
  std::uint64_t last_position_ = 0;
  std::uint64_t replaced_values_ = 0;
  std::uint64_t logged_bytes_ = 0;  ///< the rows and texts of all releases so far
  std::size_t waiting_bytes_ = 0;   ///< the texts of the waiting values
  /// The positions of the releases that flush_subject() has written ahead of a reader's cursor.
  std::map<std::pair<const value_reader*, const value_row*>, std::uint64_t> early_deliveries_;
  table_bytes bytes_;
  interval_client* sole_client_ = nullptr;  ///< of the only reader; null if there are several
  interval_client* retainer_ = nullptr;     ///< of the slowest reader, if it keeps a quiet row
  table_bytes retained_bytes_;              ///< as they are counted in that client
  heap_charge charge_;
};

}  // namespace wirebird::broker
