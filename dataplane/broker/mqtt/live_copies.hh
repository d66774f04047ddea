#pragma once

#include "dataplane/broker/mqtt/mqtt_store.hh"
#include "dataplane/broker/publish/live_packets.hh"

#include <list>

namespace wirebird::broker {

/// returns: how long a stored copy may take to reach JetStream. On a slow line, it follows the live
/// copies, of which `held_bytes` are waiting.
[[nodiscard]] duration stored_copy_lag(std::size_t held_bytes, const options&) noexcept;

struct live_packet {
  std::string_view bytes;
  std::string_view payload;
};
/// Removes the first packet from the bytes of live_packets.
[[nodiscard]] live_packet take_live_packet(std::string_view& rest, mqtt::version) noexcept;

/// A subscription with a consumer usually gets a message with QoS 1 or 2 twice: live from the
/// fan-out, and stored from JetStream. A forwarded message may lack the stored copy. This pairs the
/// copies by their content, and sends a live copy with QoS 0 once JetStream has confirmed that the
/// consumer has nothing more to deliver. All functions require that the session has its client.
class live_copies {
 public:
  explicit live_copies(mqtt_session& session) noexcept : session_(session) {}

  /// returns: false if the caller has to deliver the packets now.
  [[nodiscard]] bool on_live(const live_packets&);
  void on_stored(std::string_view sid, std::string_view subject, std::string_view payload);
  /// The next live messages may have been stored before the consumer existed.
  void on_consumer_started() noexcept;
  /// The client may have received stored copies that this object does not know.
  void on_history_lost() noexcept;

 private:
  struct held_copy {
    std::size_t topic;    ///< a hash of the sid and the subject
    std::size_t content;  ///< the same with the payload
    std::string sid;
    std::string subject;
    std::string packet;
    std::size_t payload_bytes;
    std::uint8_t published_qos;
    instant arrived_at;
    bool may_precede_consumer;
  };
  using position = std::list<held_copy>::iterator;
  struct balance {
    std::int64_t stored_ahead = 0;  ///< negative: live copies have been dropped
    instant changed_at{};
  };

  [[nodiscard]] mqtt_context& context() const noexcept;
  [[nodiscard]] std::int64_t stored_ahead(std::size_t content) const;
  void adjust(std::size_t content, std::int64_t change);
  void expire_later();
  [[nodiscard]] bool hold(held_copy);
  position erase(position);
  void drop_outdated(std::size_t topic, position end);
  void check_later(duration);
  void check();
  void check_consumer(const std::string& sid, instant arrived_by, const continuation& done);
  void release(const std::string& sid, instant arrived_by);

  mqtt_session& session_;
  std::list<held_copy> held_;
  std::multimap<std::size_t, position> held_by_content_;
  std::map<std::size_t, balance> balances_;  ///< by content; none is zero
  /// The topics whose messages come without a stored copy, with a bit for each QoS.
  std::map<std::size_t, unsigned> unstored_;
  std::size_t held_bytes_ = 0;
  std::uint64_t stored_count_ = 0;
  std::uint64_t overflows_ = 0;
  instant consumers_settle_at_{};
  instant history_complete_at_{};
  bool is_checking_ = false;
  bool will_expire_ = false;
};

}  // namespace wirebird::broker
