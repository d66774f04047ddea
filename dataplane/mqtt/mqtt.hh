#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/base/time.hh"
#include "dataplane/stream/tls_facts.hh"
#include "protocol/broker_options.hh"

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {
class mqtt_module;
class worker_services;
}  // namespace wirebird::broker

/// The MQTT module. Workers and the server include only this header.
namespace wirebird::mqtt {

[[nodiscard]] std::unique_ptr<broker::mqtt_module> make_service(broker::worker_services&);

/// The time for CONNECT where neither a login nor a timeout is configured.
inline constexpr duration open_connect_timeout = std::chrono::seconds(5);

/// The MQTT connections that have sent CONNECT and do not own their session yet. Those with the
/// same key take the session in the order of their arrival, whichever login or worker is faster. If
/// the table has no free slot for a connection, later ones do not wait for it. Any thread.
class connect_queue {
 public:
  /// The key in the upper half, and a serial number in the lower half. Never 0.
  using ticket = std::uint64_t;

  [[nodiscard]] ticket enter(std::uint32_t key) noexcept {
    const ticket own = ticket{key} << 32U | serial_.fetch_add(2);
    replace(own, 0, own);
    return own;
  }
  void leave(ticket own) noexcept { replace(own, own, 0); }
  [[nodiscard]] unsigned count_ahead_of(ticket own) noexcept {
    unsigned count = 0;
    for (std::size_t i = 0; i < slots_per_key; ++i)
      if (const ticket other = slot(own, i).load();
          other != 0 && other >> 32U == own >> 32U && static_cast<std::int32_t>(own - other) > 0)
        ++count;
    return count;
  }

 private:
  static constexpr std::size_t slots_per_key = 256;

  std::atomic<ticket>& slot(ticket own, std::size_t index) noexcept {
    return slots_[((own >> 32U) + index) % slots_.size()];
  }
  void replace(ticket own, ticket before, ticket after) noexcept {
    for (std::size_t i = 0; i < slots_per_key; ++i)
      if (ticket found = slot(own, i).load();
          found == before && slot(own, i).compare_exchange_strong(found, after))
        return;
  }

  std::array<std::atomic<ticket>, 8192> slots_{};
  std::atomic<std::uint32_t> serial_{1};
};

/// The client IDs that were taken over within the last second. Two devices with one ID would
/// otherwise replace each other as fast as they can connect. A collision only forgets an entry. Any
/// thread.
class recent_takeovers {
 public:
  static constexpr std::chrono::milliseconds length{1000};

  void add(std::uint64_t hash, instant now) noexcept {
    slot(hash).store(hash >> 32U << 32U | ticks(now), std::memory_order_relaxed);
  }
  void remove(std::uint64_t hash) noexcept { slot(hash).store(0, std::memory_order_relaxed); }
  [[nodiscard]] bool has(std::uint64_t hash, instant now) noexcept {
    const std::uint64_t entry = slot(hash).load(std::memory_order_relaxed);
    return entry >> 32U == hash >> 32U &&
           ticks(now) - static_cast<std::uint32_t>(entry) < length.count();
  }

 private:
  static std::uint32_t ticks(instant now) noexcept {
    return static_cast<std::uint32_t>(now.time_since_epoch() / std::chrono::milliseconds(1));
  }
  std::atomic<std::uint64_t>& slot(std::uint64_t hash) noexcept {
    return slots_[hash % slots_.size()];
  }

  std::array<std::atomic<std::uint64_t>, 1024> slots_{};
};

/// The inputs of authenticated encryption besides the text.
struct cipher_inputs {
  std::array<std::uint8_t, 32> key{};
  std::array<std::uint8_t, 24> nonce{};  ///< no two texts may share both the key and this
  std::string associated;                ///< is authenticated, but not a part of the result
};

/// The source of the keys with which this server seals wills. The server sets the first three
/// members before its workers start.
struct will_secret {
  std::string secret;    ///< empty: no will is stored
  bool is_kept = false;  ///< the next process of this server gets the same one
  bool is_old = false;   ///< an earlier process has had it
  /// In Unix milliseconds, before the first MQTT client. The worker that sets it watches for lost
  /// servers.
  std::atomic<std::uint64_t> started_at = 0;
  std::atomic<bool> has_missed_key = false;  ///< that is logged once
};

/// What decides whether the stored wills and retained messages of a user may be published.
struct configured_user {
  std::string account;
  std::optional<auth::permissions> may;
  std::string password_hash;
};

/// What a worker knows about the block `mqtt`. Defaults are nats-server's.
struct mqtt_rules : protocol::broker_mqtt_options {
  duration ack_wait = std::chrono::seconds(30);
  duration api_timeout = std::chrono::seconds(5);
  std::size_t max_ack_pending = 1024;
  std::uint64_t max_file_store = 0;  ///< of this server's JetStream; 0: it is not set
  std::size_t stream_replicas = 1;
  bool are_replicas_estimated = false;  ///< from DNS or discovery, so two may have to do
  std::string domain;                   ///< `js_domain`
  std::string own_domain;               ///< of this server's JetStream
  std::vector<std::pair<std::string, std::string>> account_domains;  ///< `default_js_domain`
  /// Empty: the name in a CONNECT does not identify a configured user.
  std::map<std::string, configured_user> users;
  /// A hash of the token or the login that all other clients share.
  std::string shared_password_hash;
  /// Applies `pinned_certs` of the listener. The certificate may be null. Empty: any is admitted.
  std::function<bool(const stream::peer_certificate*, auth::connection_kind)> admits_certificate;
  std::array<std::uint8_t, 32> (*sha256)(std::string_view) = nullptr;
  std::string (*encrypt)(const cipher_inputs&, std::string_view) = nullptr;
  /// returns: nothing if the text is not authentic.
  std::optional<std::string> (*decrypt)(const cipher_inputs&, std::string_view) = nullptr;
  std::shared_ptr<recent_takeovers> takeovers = std::make_shared<recent_takeovers>();
  std::shared_ptr<connect_queue> connects = std::make_shared<connect_queue>();
  std::shared_ptr<will_secret> wills = std::make_shared<will_secret>();
  /// For delete_abandoned_sessions(). A collision or a reload only repeats a scan.
  using account_marks = std::array<std::atomic<std::uint64_t>, 256>;
  std::shared_ptr<account_marks> scanned_accounts = std::make_shared<account_marks>();

  /// returns: by default, nats-server's hash of a client ID or a server name.
  [[nodiscard]] std::string short_hash(std::string_view, std::size_t size = 8) const;
};

}  // namespace wirebird::mqtt
