#pragma once

#include "dataplane/mqtt/hash_budget.hh"

namespace wirebird::mqtt {

/// Serves the live copies of one subscription whose header is no promise. This server cannot see
/// whether a leaf node, another cluster or a forwarding NATS client has passed the stored copy on,
/// and a group may lose its consumer at any time unless the member has QoS 1. This pairs the copies
/// by their content, and sends a live copy with QoS 0 once the consumer has nothing more to
/// deliver.
class copy_matcher : public std::enable_shared_from_this<copy_matcher> {
 public:
  /// `group`: the hash of a shared subscription, whose workers exchange receipts; otherwise empty.
  copy_matcher(mqtt_store& store, std::string sid, std::string group = {})
      : store_(store), sid_(std::move(sid)), group_(std::move(group)) {}

  /// Goes on in a later step, when it is known whether the group has a consumer.
  void find_consumer(const continuation&);
  [[nodiscard]] bool may_have_consumer() const noexcept { return has_consumer_.value_or(true); }
  /// returns: false if the caller has to deliver the message now.
  [[nodiscard]] bool hold(mqtt_session& receiver, stored_copy, const internal_message&);
  [[nodiscard]] copy_receipt receipt_of(copy_event, const internal_message&) const noexcept;
  void on_receipt(const copy_receipt&);
  /// The group has lost its last member on this worker, so no further receipt arrives.
  void on_group_left() noexcept { is_group_left_ = true; }

 private:
  struct held_copy {
    copy_receipt receipt;
    std::weak_ptr<mqtt_session> receiver;
    kept_message message;
    instant arrived_at;
    stored_copy expected;  ///< `none`: the message may be older than the consumer
  };
  using position = std::list<held_copy>::iterator;
  /// Bits that say what has become of the forwarded messages of a topic.
  enum outcome : std::uint8_t { paired = 1, unpaired = 2 };

  void drop(const copy_receipt&, stored_copy expected, position end);
  /// returns: how many more stored than live copies with this content have been seen recently.
  [[nodiscard]] std::int64_t& balance_of(std::uint64_t content);
  /// Forgets the older balances if their time is over or memory is short, and charges the rest.
  void age_balances();
  /// Adds the bits. returns: those of the topic.
  unsigned outcomes_of(std::uint64_t topic, unsigned added = 0);
  position erase(position);
  void check_later(duration);
  void check(const std::string& consumer, instant arrived_by, std::uint64_t delivered);
  void release(instant arrived_by);
  void discard_copies_of_ended_sessions();

  mqtt_store& store_;
  worker_services& worker_ = store_.worker;
  std::string sid_;
  std::string group_;
  std::list<held_copy> held_;
  std::multimap<std::uint64_t, position> held_by_content_;
  heap_charge held_bytes_;
  std::unordered_map<std::uint64_t, std::int64_t> balances_;
  std::unordered_map<std::uint64_t, std::int64_t> older_balances_;
  instant balances_since_{};
  hash_budget budget_;                                    ///< of the balances
  std::unordered_map<std::uint64_t, unsigned> outcomes_;  ///< by topic
  std::optional<bool> has_consumer_;
  instant consumer_settles_at_{};
  bool is_checking_ = false;
  bool will_age_ = false;
  bool is_group_left_ = false;
};

}  // namespace wirebird::mqtt
