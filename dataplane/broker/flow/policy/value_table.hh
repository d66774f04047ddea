#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/api/heap_charge.hh"
#include "dataplane/broker/subjects/hash_index.hh"
#include "dataplane/broker/subjects/reader_set.hh"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class interval_client;
class interval_group;
class value_table;
class value_writer;
struct behind_tag;
struct resting_tag;
struct unflushed_tag;

/// A message without the parts that differ between its subscriptions.
struct value_view {
  std::string_view headers;
  std::string_view payload;  ///< with its CR LF, or a whole MQTT packet
  std::uint32_t size = 0;    ///< of headers and payload, as the statistics count it
};

/// The copy of a tick.
struct table_value {
  std::string text;              ///< the end of the line behind the sid, the headers, the payload
  std::uint64_t number = 0;      ///< counts the ticks of the table; 0: there is no value
  std::uint64_t known_from = 0;  ///< readers that have joined since this tick must not get it
  std::uint32_t header_size = 0;
  std::uint32_t size = 0;      ///< as in value_view
  std::uint8_t line_size = 0;  ///< of the first part of `text`
  bool mentions_loss = false;  ///< a publisher may have forged a notice

  [[nodiscard]] bool empty() const noexcept { return number == 0; }
};

/// One subject in a table. It rests for an interval after each release, and ends when it is quiet
/// and all readers have passed that release.
struct value_row : list_hook<resting_tag> {
  std::uint64_t position = 0;  ///< of its last release
  table_value released;        ///< loses its text when all readers have passed it
  std::string subject;
  table_value waiting;            ///< for the end of the rest
  instant due{};                  ///< the end of the rest
  std::uint64_t last_number = 0;  ///< of its newest tick
  std::size_t paid_bytes = 0;     ///< the limit counts a value of this size
  std::uint64_t hash = 0;
  value_table* table = nullptr;
  std::list<value_row>::iterator place;

  [[nodiscard]] bool is_quiet(instant now) const noexcept { return waiting.empty() && due <= now; }
};

/// The place of one subscription in its table. Its client owns it.
struct value_reader : list_hook<behind_tag>, list_hook<unflushed_tag> {
  subscription* by = nullptr;
  interval_client* client = nullptr;
  value_table* table = nullptr;
  std::uint64_t joined = 0;         ///< the table's newest tick when it joined...
  std::uint64_t seen = 0;           ///< ...or when it last got all values, which is never earlier
  std::uint64_t cursor = 0;         ///< it has passed the releases up to this position
  std::uint64_t caught_up = 0;      ///< the cursor when that was last at the end of the log
  std::uint64_t known_ahead = 0;    ///< releases behind the cursor that it does not need
  std::uint64_t replaced_base = 0;  ///< the table's replacements that are not, or already, its own
  std::map<const value_row*, std::uint64_t> taken;  ///< releases that it has got out of turn
  std::list<value_reader*>::iterator by_seen;
  std::list<value_reader*>::iterator by_cursor;
  std::vector<subscription*> shadows;
};

/// Subscriptions with equal rules and equal keys share a table.
struct table_key {
  const subject_entry* pattern = nullptr;
  const subscription* only = nullptr;  ///< a reader that cannot share
  std::uint8_t mqtt_flags = 0;
  std::uint64_t encoding = 0;                         ///< see client_dialect::encoding_of()
  std::vector<const accounts::import_rule*> imports;  ///< of the shadows

  [[nodiscard]] auto operator<=>(const table_key&) const = default;
};

/// Memory that the limit of a rule counts.
struct table_bytes {
  std::size_t kept = 0;      ///< rows with their waiting values
  std::size_t released = 0;  ///< values that some reader has not passed yet
};

/// The last values of one pattern on one worker. A tick touches one row, however many readers there
/// are. A release appends the row to a log, in which each reader has a cursor, so a reader that is
/// behind needs no memory of its own. ../README.md explains the rest. Lives in an interval_group.
class value_table {
 public:
  /// lifetime: the group outlives this.
  value_table(interval_group& group, table_key key);
  value_table(const value_table&) = delete;
  value_table& operator=(const value_table&) = delete;

  [[nodiscard]] const table_key& key() const noexcept { return key_; }
  [[nodiscard]] bool is_shared() const noexcept { return key_.only == nullptr; }
  [[nodiscard]] bool empty() const noexcept { return by_seen_.empty(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_.kept + bytes_.released; }
  /// returns: the reader that has most recently got all releases. requires: not empty().
  [[nodiscard]] const value_reader& most_current() const noexcept { return *by_cursor_.back(); }

  /// The reader gets only later ticks. requires: its `by`, `client` and `shadows` are set.
  void add(value_reader&);
  void remove(value_reader&, instant now);
  /// Brings the client's count of replaced values up to date.
  void report_replaced(value_reader&) const noexcept;

  /// Takes a tick for all readers, or counts it as dropped for each. No reader leaves meanwhile.
  void store(std::string_view subject, const value_view&, instant now);
  /// returns: the number of readers that this has woken.
  std::size_t on_rest_over(value_row&, instant now);

  /// Writes the releases that the reader lacks. returns: false if the writer has refused one.
  [[nodiscard]] bool serve(value_reader&, value_writer&, instant now);
  /// Writes the newest value of each subject, also if it waits. requires: a writer that takes all.
  void flush(value_reader&, value_writer&, instant now);
  /// The same for one subject, whose rest ends for all readers.
  void flush_subject(value_reader&, std::string_view subject, value_writer&, instant now);

 private:
  struct release {
    std::uint64_t position = 0;
    value_row* row = nullptr;
    /// Otherwise the row has been released again.
    [[nodiscard]] bool is_last() const noexcept { return row->position == position; }
  };

  [[nodiscard]] value_row* find(std::string_view subject, std::uint64_t hash) const noexcept;
  [[nodiscard]] value_row& add_row(std::string_view subject, std::uint64_t hash);
  /// Calls `visit` for each reader whose `seen` is at least this.
  void for_each_since(std::uint64_t tick, const auto& visit);
  /// Counts the waiting value as replaced for the readers that have not got it.
  void count_replaced(const table_value&);
  void drop(value_row*, const value_view&, instant now);
  /// returns: as on_rest_over().
  std::size_t release_row(value_row&, instant now);
  /// Whether the reader still needs the last release of the row, which it is about to pass.
  [[nodiscard]] bool needs(const value_reader&, const value_row&) const noexcept;
  void forget_taken(value_reader&, const value_row&);
  /// Moves the cursor. The releases on the way that were not `handled` have been replaced.
  void move_cursor(value_reader&, std::uint64_t position, std::uint64_t handled);
  void on_caught_up(value_reader&, instant now);

  /// `row` may be null.
  [[nodiscard]] bool has_room(const value_row* row, std::string_view subject, std::size_t bytes,
                              instant now) const noexcept;
  /// returns: the first reader that has not passed the last release of this row, or null.
  [[nodiscard]] value_reader* first_behind(const value_row&) const noexcept;
  /// The reader passes that release without getting it. requires: it has passed all older ones.
  void skip(value_reader&, const value_row&, instant now);
  /// Frees the oldest release that has a text. With `drops`, readers that need it lose it.
  /// returns: false if it stays. So does the next function, which ends the oldest row.
  bool pass_oldest(bool drops, instant now);
  bool erase_oldest(bool drops, instant now);
  /// Ends the rows that no reader needs, and those that a reader keeps beyond its client's limit.
  /// A client that is `leaving` may be half destroyed, so it loses nothing.
  void expire(instant now, const interval_client* leaving = nullptr);
  /// Counts the table in interval_client::pinned_bytes of this client, which may be null.
  void pin(interval_client*) noexcept;
  void compact_log();
  /// Replaces `before` by `after` in one of the sums.
  void count(std::size_t table_bytes::*sum, std::size_t before, std::size_t after) noexcept;
  void pay(value_row&, std::size_t bytes) noexcept;
  void find_sole_client() noexcept;
  void charge() noexcept;

  interval_group& group_;
  table_key key_;
  std::vector<std::shared_ptr<reader_set>> sets_;  ///< of the subscriptions, then of each shadow
  std::list<value_row> rows_;                      ///< by `last_number`
  hash_index<value_row> by_subject_;
  std::vector<release> log_;
  std::size_t first_ = 0;   ///< the rows of earlier entries may have ended
  std::size_t passed_ = 0;  ///< no reader needs an earlier entry
  std::list<value_reader*> by_seen_;
  std::list<value_reader*> by_cursor_;  ///< by `caught_up`
  std::uint64_t ticks_ = 0;
  std::uint64_t releases_ = 0;
  std::uint64_t replaced_ = 0;
  std::size_t taken_ = 0;  ///< entries of all value_reader::taken
  table_bytes bytes_;
  interval_client* sole_client_ = nullptr;  ///< of the only reader; null if there are several
  interval_client* pinned_by_ = nullptr;
  std::size_t pinned_bytes_ = 0;
  heap_charge charge_;
};

}  // namespace wirebird::broker
