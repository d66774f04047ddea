#pragma once

#include "dataplane/broker/flow/policy/held_messages.hh"
#include "dataplane/broker/flow/policy/interval_groups.hh"
#include "dataplane/broker/flow/subscriber.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// A client whose policy has an `interval`: the readers of its subscriptions, and the part of its
/// output that their values take. The backlog does not count that part, so neither kind of message
/// delays the other. Lives in a drop_policy.
class interval_client : public list_hook<ready_tag> {
 public:
  /// lifetime: the references outlive this.
  interval_client(drop_policy&, subscriber& owner, policy_totals&, std::shared_ptr<interval_group>);
  ~interval_client();

  [[nodiscard]] subscriber& owner() const noexcept { return owner_; }
  /// returns: null if no value can reach the subscription.
  [[nodiscard]] value_reader* find(const subscription&) const noexcept;
  /// Gives the subscription a reader if it can get values. requires: it has none.
  void join(subscription&, std::vector<subscription*> shadows);
  /// Passes on its waiting values, and ends its reader. This has to precede a change of its shadows
  /// and its end.
  void leave(const subscription&, instant now);
  /// Whether the subscription can keep its reader after a change of its delivery hooks.
  [[nodiscard]] bool fits(const subscription&) const;
  /// The client refuses its own messages. returns: whether its subscriptions have to join anew.
  [[nodiscard]] bool stop_sharing() noexcept { return std::exchange(may_share_, false); }

  /// Stores a value for all readers of this reader's table.
  void store(const value_reader&, std::string_view subject, const value_view&, instant now);
  /// Writes released values while there is room. This ends each subscription that reaches its
  /// maximum, and so does flush(). returns: whether it has written any.
  bool serve(instant now, bool is_bulk = false);
  [[nodiscard]] bool is_behind() const noexcept { return !behind_.empty(); }
  /// The output may have room again.
  void resume() noexcept {
    if (is_behind()) group_->all().wake(*this);
  }
  /// Passes on all waiting values. Those beyond `bytes_max` join the backlog.
  void flush(std::uint64_t bytes_max, instant now);
  void flush(instant now) { flush(flush_room(), now); }
  void flush_subject(const subscription&, std::string_view subject, instant now);
  /// Ends the subscription if it has got the maximum of its UNSUB. requires: it has not ended.
  void retire_if_complete(subscription&);
  /// An upper bound, because other output may lie between the values.
  [[nodiscard]] std::uint64_t unsent_bytes() const noexcept;

  /// Collects the counts that shared tables keep for all their readers. It visits each reader.
  void update_statistics() noexcept;
  /// The memory of its tables at that time, with each shared one counted in full.
  [[nodiscard]] std::size_t table_memory() const noexcept { return table_memory_; }

  // For the tables.
  void on_behind(value_reader&) noexcept;
  /// The table has got its first tick since the reader has joined or flushed.
  void on_unflushed(value_reader& reader) noexcept { unflushed_.push_back(reader); }
  void write_first_value(value_reader&, const value_row&, instant now);
  void count_conflated(std::uint64_t values) noexcept { totals_.conflated += values; }
  void count_lost(const value_reader&, std::uint32_t size, instant now);
  [[nodiscard]] bool may_grow_table(std::size_t bytes) const noexcept;

  table_bytes own_tables;        ///< of those that have no other reader
  std::size_t pinned_bytes = 0;  ///< of the shared tables whose oldest row stays for this client

 private:
  friend class value_writer;

  [[nodiscard]] std::uint64_t hash_of(const subscription&) const noexcept;
  [[nodiscard]] table_key key_of(const subscription&,
                                 const std::vector<subscription*>& shadows) const;
  void erase(value_reader&, instant now);
  [[nodiscard]] std::uint64_t flush_room() const noexcept;

  drop_policy& policy_;
  subscriber& owner_;
  policy_totals& totals_;
  std::shared_ptr<interval_group> group_;
  intrusive_list<value_reader, behind_tag> behind_;
  intrusive_list<value_reader, unflushed_tag> unflushed_;
  std::uint64_t values_end_ = 0;      ///< the output position behind the last written value
  std::uint64_t value_bytes_ = 0;     ///< unsent_bytes() when that had been written
  hash_index<value_reader> readers_;  ///< owns them
  std::size_t table_memory_ = 0;
  bool may_share_;
};

/// Writes a series of values to one client, and counts them when it ends.
class value_writer {
 public:
  /// What happens to a value for which there is no room.
  enum class excess : std::uint8_t { refused, held };

  /// `is_bulk`: as for subscriber::on_delivered().
  value_writer(interval_client&, std::uint64_t room, excess, instant now, bool is_bulk = false);
  value_writer(const value_writer&) = delete;
  value_writer& operator=(const value_writer&) = delete;
  ~value_writer();

  /// returns: false if the value is refused.
  bool write(subscription&, std::string_view subject, const table_value&);
  [[nodiscard]] bool has_written() const noexcept { return messages_ > 0; }

 private:
  /// Writes a value that needs no change. returns: false if it does, or if memory is short.
  [[nodiscard]] bool append_unchanged(std::string_view sid, std::string_view subject,
                                      const table_value&);

  interval_client& client_;
  subscriber& to_;
  stream::send_queue& out_;
  const held_messages& held_;
  instant now_;
  std::uint64_t room_;
  std::uint64_t bytes_ = 0;  ///< of the output
  std::size_t messages_ = 0;
  std::size_t sizes_ = 0;  ///< of their headers and payloads
  excess excess_;
  bool is_bulk_;
};

}  // namespace wirebird::broker
