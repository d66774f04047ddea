#pragma once

#include "dataplane/broker/connection/slow_consumers/interval_groups.hh"
#include "dataplane/broker/connection/slow_consumers/table_readers.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace wirebird::broker {

/// A client whose policy has an `interval`: the readers of its subscriptions, and the part of its
/// output that their values take. The backlog does not count that part, so neither kind of message
/// delays the other. Lives in a client_backlog.
///
/// Only serve(), flush() and retire_if_complete() end subscriptions, and no function closes the
/// client. A subscription that reaches its maximum elsewhere gets no further value, and is marked
/// as behind, so that the next of those calls ends it.
class interval_client : public list_hook<ready_tag> {
 public:
  /// lifetime: the references outlive this.
  interval_client(client_backlog&, subscriber& owner, policy_totals&,
                  std::shared_ptr<interval_group>);
  ~interval_client();

  [[nodiscard]] subscriber& owner() const noexcept { return owner_; }
  [[nodiscard]] client_backlog& policy() const noexcept { return policy_; }
  /// returns: null if no value can reach the subscription.
  [[nodiscard]] value_reader* find(const subscription&) const noexcept;
  /// Gives the subscription a reader if it can get values. requires: it has none.
  void join(subscription&, std::span<subscription* const> shadows);
  /// Passes on the subscription's waiting values, and ends its reader. This has to precede a change
  /// of the subscription's shadows, and its end.
  void leave(const subscription&, instant now);
  /// Whether the subscription can keep its reader after a change of its delivery hooks.
  [[nodiscard]] bool fits(const subscription&) const;
  /// The client refuses its own messages. returns: whether its subscriptions have to join anew.
  [[nodiscard]] bool stop_sharing() noexcept { return std::exchange(may_share_, false); }

  /// Stores a value for all readers of this reader's table.
  void store(const value_reader&, std::string_view subject, const value_view&, instant now);
  /// Writes released values while the output has space. returns: whether it has written any.
  bool serve(instant now, bool is_bulk = false);
  [[nodiscard]] bool is_behind() const noexcept { return !behind_.empty(); }
  /// The output may have space again.
  void resume() noexcept {
    if (is_behind()) group_->all().wake(*this);
  }
  /// Passes on all waiting values. Those beyond `bytes_max` join the backlog.
  void flush(std::uint64_t bytes_max, instant now);
  void flush(instant now) { flush(flush_bytes_max(), now); }
  void flush_subject(const subscription&, std::string_view subject, instant now);
  /// Ends the subscription if it has reached the maximum of its UNSUB. requires: it has not ended.
  void retire_if_complete(subscription&);
  /// The values in the output. This is an upper bound, because other output may lie between them.
  [[nodiscard]] std::uint64_t unsent_bytes() const noexcept;
  /// A value_writer has appended so many bytes to the output.
  void on_values_written(std::uint64_t bytes) noexcept;

  /// Collects the counts that tables keep for all their readers. This visits each reader.
  void update_statistics() noexcept;
  /// The sum of value_table::pending_bytes() at that time.
  [[nodiscard]] std::size_t pending_value_bytes() const noexcept { return pending_value_bytes_; }

  // The remaining functions are for the tables.
  void on_behind(value_reader&) noexcept;
  /// The table has got its first value since the reader has joined or flushed.
  void on_unflushed(value_reader& reader) noexcept { unflushed_.push_back(reader); }
  void write_first_value(value_reader&, const value_row&, instant now);
  void count_conflated(std::uint64_t values) noexcept { totals_.conflated += values; }
  /// update_statistics() counts value_table::replaced_values() of each reader's table as conflated.
  /// So many of those values were never meant for the reader, or have reached it.
  void exclude_replaced(std::uint64_t values) noexcept { excluded_replacements_ += values; }
  /// A reader stops reading a table that has replaced so many values, which still have to count.
  void include_replaced(std::uint64_t values) noexcept { excluded_replacements_ -= values; }
  void count_lost(const value_reader&, std::uint32_t size, instant now);
  /// Whether the heap allows one table of this client to grow to this size.
  [[nodiscard]] bool may_grow_table(std::size_t bytes) const noexcept;
  /// The same for a new table, which has to leave some memory for the values of existing ones.
  [[nodiscard]] bool may_create_table(std::size_t bytes) const noexcept;
  /// Whether the heap allows shared tables to keep their rows for this client.
  [[nodiscard]] bool may_retain_rows() const noexcept;
  /// The sum over the client's tables that have no other reader.
  [[nodiscard]] const table_bytes& unshared_bytes() const noexcept { return unshared_bytes_; }
  void replace_unshared_bytes(const table_bytes& before, const table_bytes& after) noexcept {
    unshared_bytes_.replace(before, after);
  }
  /// The sum over the shared tables whose oldest quiet row stays because this client lacks it.
  [[nodiscard]] const table_bytes& retained_bytes() const noexcept { return retained_bytes_; }
  void replace_retained_bytes(const table_bytes& before, const table_bytes& after) noexcept {
    retained_bytes_.replace(before, after);
  }

 private:
  /// Whether a table of this size leaves free memory of one `fraction` of the heap in use.
  [[nodiscard]] bool leaves_headroom(std::size_t table_bytes, std::size_t fraction) const noexcept;
  [[nodiscard]] std::uint64_t hash_of(const subscription&) const noexcept;
  /// returns: nothing if the subscription cannot share a table.
  [[nodiscard]] std::optional<table_format> format_of(const subscription&) const;
  void erase(value_reader&, instant now);
  [[nodiscard]] std::uint64_t flush_bytes_max() const noexcept;

  client_backlog& policy_;
  subscriber& owner_;
  policy_totals& totals_;
  std::shared_ptr<interval_group> group_;
  intrusive_list<value_reader, behind_tag> behind_;
  intrusive_list<value_reader, unflushed_tag> unflushed_;
  std::uint64_t values_end_ = 0;      ///< the output position behind the last written value
  std::uint64_t value_bytes_ = 0;     ///< unsent_bytes() when that value had been written
  hash_index<value_reader> readers_;  ///< owns them
  /// The part of the sum of the tables' replaced values that must not be added to `totals_`. It is
  /// calculated modulo 2^64, and stands for a negative number after include_replaced().
  std::uint64_t excluded_replacements_ = 0;
  std::size_t pending_value_bytes_ = 0;
  table_bytes unshared_bytes_;
  table_bytes retained_bytes_;
  bool may_share_;
};

}  // namespace wirebird::broker
