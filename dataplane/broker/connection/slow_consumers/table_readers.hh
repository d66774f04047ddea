#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/slow_consumers/value_reader.hh"
#include "dataplane/broker/connection/slow_consumers/value_table.hh"
#include "dataplane/broker/subjects/reader_set.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// How the values of a table are encoded. The default is that of NATS clients.
struct table_format {
  std::uint8_t mqtt_flags = 0;
  std::uint64_t encoding = 0;  ///< see client_dialect::encoding_of()

  [[nodiscard]] bool operator==(const table_format&) const = default;
};

/// The readers of one value_table. Subscriptions of one worker share a table if they have the same
/// interval_group, subject entry, format and imports. The readers own this object together.
///
/// Invariants:
///  - There is at least one reader. A table that cannot be shared has exactly one, and no sets.
///  - The table exists only while it has a row, so that a quiet subject takes little memory.
///    Without a table, the progress of each reader is zero, and no reader is unflushed.
///  - The subscriptions of a shared table form a reader_set, and so do their shadows for each
///    import. All these sets have the same order, so a shadow is found by its original's position.
class table_readers {
 public:
  /// Adds the reader to those with equal properties, or makes it the first of a new table. `format`
  /// is empty if the subscription cannot share. requires: `target` and `client` are set.
  static void join(value_reader&, interval_group&, const std::optional<table_format>& format,
                   std::span<subscription* const> shadows);
  static void leave(value_reader&, instant now);

  /// returns: nothing if the table cannot be shared.
  [[nodiscard]] std::optional<table_format> format() const noexcept;
  [[nodiscard]] bool is_shared() const noexcept { return set_ != nullptr; }
  /// returns: null while all subjects are quiet.
  [[nodiscard]] const value_table* table() const noexcept { return table_.get(); }
  /// returns: the reader that has most recently got all releases.
  [[nodiscard]] const value_reader& most_current() const noexcept { return by_catch_up_.back(); }
  /// Whether the table exists, or the heap allows it to begin with a message of so many bytes. If
  /// not, no value waits, and the message has to be delivered as if there were no interval.
  [[nodiscard]] bool has_memory_for(std::size_t message_bytes) const noexcept;

  // See the functions of value_table with these names.
  void store(std::string_view subject, const value_view&, instant now);
  std::size_t on_interval_end(value_row&, instant now);
  [[nodiscard]] bool serve(value_reader&, value_writer&, instant now);
  void flush(value_reader&, value_writer&, instant now);
  void flush_subject(value_reader&, std::string_view subject, value_writer&, instant now);

 private:
  /// What only MQTT clients and importers need.
  struct extension {
    table_format format;
    std::vector<reader_set_handle> shadow_sets;
  };

  table_readers(interval_group&, const std::optional<table_format>&, std::size_t shadows);
  /// returns: the readers with which the subscription can share a table, or null.
  [[nodiscard]] static table_readers* find(const subscription&, const interval_group&,
                                           const table_format&,
                                           std::span<subscription* const> shadows) noexcept;
  [[nodiscard]] std::span<const reader_set_handle> shadow_sets() const noexcept;
  /// returns: the heap memory of this object and its sets.
  [[nodiscard]] std::size_t own_bytes() const noexcept;
  void end_table_if_empty();

  interval_group& group_;
  reader_list<catch_up_order_tag> by_catch_up_;
  reader_set_handle set_;
  std::unique_ptr<extension> extension_;
  std::unique_ptr<value_table> table_;
};

}  // namespace wirebird::broker
