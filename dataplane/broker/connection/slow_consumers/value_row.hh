#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>

namespace wirebird::broker {

class table_readers;
struct interval_tag;

/// A message without the parts that differ between its subscriptions.
struct value_view {
  std::string_view headers;
  std::string_view payload;  ///< with its CR LF, or a whole MQTT packet
  std::uint32_t size = 0;    ///< of headers and payload, as the statistics count it
};

/// The copy of a message in a value_table.
struct table_value {
  std::string text;            ///< the end of the line behind the sid, the headers, the payload
  std::uint64_t sequence = 0;  ///< numbers the values of the table from 1; 0: there is no value
  /// Only readers whose `joined_sequence` is lower need this value. The others have subscribed
  /// later, or have received the value at once as their first one.
  std::uint64_t join_limit = 0;
  std::uint32_t header_size = 0;
  std::uint32_t size = 0;      ///< as in value_view
  std::uint8_t line_size = 0;  ///< of the first part of `text`
  bool mentions_loss = false;  ///< a publisher may have forged a notice of loss

  [[nodiscard]] bool empty() const noexcept { return sequence == 0; }
  [[nodiscard]] std::size_t text_bytes() const noexcept {
    return text.empty() ? 0 : text.capacity();
  }
};

/// One subject in a value_table. Each release of a value begins an interval, during which a newer
/// value has to wait. The row is quiet when its interval has ended and no value waits.
struct value_row : list_hook<interval_tag> {
  std::uint64_t position = 0;  ///< of the row's last release in the log
  table_value released;        ///< loses its text when all readers have passed that position
  std::string subject;
  table_value waiting;  ///< the next release, at `interval_end`
  instant interval_end{};
  std::uint64_t last_sequence = 0;  ///< of the row's newest value
  std::size_t reserved_bytes = 0;   ///< a value of up to this size always fits the table's limit
  std::uint64_t hash = 0;           ///< of the subject
  table_readers* readers = nullptr;
  std::list<value_row>::iterator node;  ///< of this row in its table

  [[nodiscard]] bool is_quiet(instant now) const noexcept {
    return waiting.empty() && interval_end <= now;
  }
};

/// The two sums by which a policy limits the memory of value tables.
struct table_bytes {
  std::size_t rows = 0;  ///< the rows and their `reserved_bytes`, which cover the waiting values
  std::size_t released = 0;  ///< the texts of released values that some reader has not passed

  [[nodiscard]] std::size_t total() const noexcept { return rows + released; }
  [[nodiscard]] bool operator==(const table_bytes&) const = default;
  /// Replaces one part of the sums by another.
  void replace(const table_bytes& before, const table_bytes& after) noexcept {
    // The unsigned difference wraps, so it also lowers a sum.
    rows += after.rows - before.rows;
    released += after.released - before.released;
  }
};

}  // namespace wirebird::broker
