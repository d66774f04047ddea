#pragma once

#include "dataplane/mqtt/absent_sessions.hh"

#include <deque>

namespace wirebird::mqtt {

/// Passes the delayed wills of a server that stops to another server of its cluster, the adopter.
///
/// The adopter is found through the system account, because it may not have had a client of the
/// will's account. The wills stay within their account. Authenticated encryption uses a key
/// from the adopter's offer, so that no user of the account can read one, or make the server
/// publish in its place. Only the topic is readable, because the rules of routes apply to it.
class will_transfer final : broker::local_client::listener {
 public:
  enum class readiness : std::uint8_t { pending, ready, impossible };
  enum class outcome : std::uint8_t { adopted, refused, unconfirmed };
  using handler = std::function<void(outcome)>;

  explicit will_transfer(mqtt_service&);

  /// Stops adopting wills. This precedes the next three.
  void prepare_shutdown();
  /// Makes other servers publish the adopted wills that they could not store without this one.
  void warn_adopters();
  /// Whether an adopter can take a will of this account now. The first call starts the search.
  [[nodiscard]] readiness readiness_for(mqtt_store&);
  /// `sequence`: of the session's last record. A shutdown waits until the handler is called.
  void pass(mqtt_store&, const std::string& hash, std::uint64_t sequence, delayed_will, handler);

 private:
  struct offer {
    std::string address;  ///< for envelopes
    std::string key;
  };
  struct outgoing_will {
    std::string hash;
    std::uint64_t sequence;
    delayed_will will;
    handler done;
  };
  struct departure {
    readiness state = readiness::pending;
    offer adopter;
    std::deque<outgoing_will> unsent;
    std::map<std::uint64_t, handler> unconfirmed;  ///< by sequence
  };

  void connect();
  void on_connected() override;
  void on_disconnected() override;
  void on_message(std::uint64_t sid, const internal_message&) override;

  // The server that stops.
  [[nodiscard]] bool has_peers() const;
  void search(mqtt_store&);
  void call_peers(mqtt_store&, bool is_storage_ending);
  void await_adopter(mqtt_store&, unsigned checks_left);
  void send_wills(mqtt_store&);
  void give_up(departure&);

  // The adopter.
  void make_offer(mqtt_store&, const std::string& reply);
  void on_will(mqtt_store&, const internal_message&, std::string_view nonce);

  mqtt_service& service_;
  worker_services& worker_;
  broker::account_port* system_ = nullptr;
  std::unique_ptr<broker::local_client> client_;  ///< in `system_`; null outside a cluster
  std::map<accounts::account_id, offer> offers_;
  std::map<accounts::account_id, departure> departures_;
  std::string inbox_;  ///< a token; empty until the shutdown
  instant deadline_{};
};

}  // namespace wirebird::mqtt
