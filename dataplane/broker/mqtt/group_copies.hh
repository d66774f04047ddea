#pragma once

#include "dataplane/broker/flow/memory/heap_charge.hh"
#include "dataplane/broker/mqtt/group_directory.hh"
#include "dataplane/broker/publish/live_packets.hh"

#include <list>
#include <unordered_map>

namespace wirebird::broker {

class mqtt_session;

/// Does for the members of one shared subscription on one worker what live_copies does for a single
/// subscriber. The two copies of a message usually reach different members, so the workers exchange
/// receipts. A lost receipt causes a duplicate.
class group_copies : public std::enable_shared_from_this<group_copies> {
 public:
  group_copies(mqtt_store& store, std::string hash) : store_(store), hash_(std::move(hash)) {}

  /// Goes on in a later step, when it is known whether the group has a consumer.
  void find_consumer(const continuation&);
  /// returns: false if the caller has to deliver the packets now.
  [[nodiscard]] bool on_live(mqtt_session& member, const live_packets&);
  /// A member has accepted a message of the consumer.
  void on_stored(std::string_view subject, std::string_view payload, bool is_redelivery);
  void on_receipt(const group_receipt&);

 private:
  struct held_copy {
    group_receipt receipt;
    std::weak_ptr<mqtt_session> member;
    std::string sid;
    std::string subject;
    std::string packet;
    std::size_t payload_bytes;
    instant arrived_at;
    /// `none`: the message may be older than the consumer, so nothing is known.
    stored_copy expected;

    [[nodiscard]] std::size_t bytes() const noexcept;
  };
  using position = std::list<held_copy>::iterator;
  /// Bits that say what has become of the forwarded messages of a topic.
  enum outcome : std::uint8_t { paired = 1, unpaired = 2 };

  /// returns: how many more stored than live copies with this content the group has seen recently.
  [[nodiscard]] std::int64_t& balance_of(std::uint64_t content);
  [[nodiscard]] unsigned outcomes_of(std::uint64_t topic) const;
  void note_outcome(std::uint64_t topic, outcome);
  void erase(position);
  void query_consumer(const response_handler&);
  void check_later(duration);
  void check();
  /// Releases the copies when the members have acknowledged the stream up to `sequence`.
  void await_receipts(instant arrived_by, std::uint64_t sequence, const mqtt::api_response& info);
  void release(instant arrived_by);

  mqtt_store& store_;
  std::string hash_;
  std::list<held_copy> held_;
  std::multimap<std::uint64_t, position> held_by_content_;
  heap_charge held_bytes_;
  std::unordered_map<std::uint64_t, std::int64_t> balances_;
  std::unordered_map<std::uint64_t, std::int64_t> older_balances_;
  instant balances_since_{};
  std::unordered_map<std::uint64_t, unsigned> outcomes_;  ///< by topic
  std::optional<bool> has_consumer_;
  instant consumer_settles_at_{};
  bool is_checking_ = false;
};

}  // namespace wirebird::broker
