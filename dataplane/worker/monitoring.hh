#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/broker.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/sockets/transport.hh"

#include <atomic>
#include <string>
#include <string_view>

namespace wirebird::worker {

/// How workers reach wirebird-control. The main thread says whether control is running, and wakes
/// the first worker when control needs a connection.
struct control_address {
  /// Our end of a seqpacket socket pair. Control receives one connection with each packet at the
  /// other end.
  int handover = -1;
  std::atomic<bool> up{false};
  std::atomic<bool> serves_requests{false};  ///< it is to have a connection to the broker
  std::atomic<unsigned> clients_wanted{0};   ///< times that it has asked to connect as a client
};

/// What one worker does for wirebird-control: the relay of monitoring pages, and control's
/// connection to the broker. On the worker's thread.
class monitoring final : public relay::control_dialer {
 public:
  /// All arguments outlive it.
  monitoring(const control_address&, sockets::transport&, timer_wheel&, stream::scheduler&);
  ~monitoring();

  /// The acceptor for the monitoring port.
  [[nodiscard]] stream::acceptor& acceptor() noexcept { return relay_; }
  /// See relay::limit().
  void limit(std::size_t connections) noexcept { relay_.limit(connections); }
  /// From now on control has a connection to this broker, which outlives this, while it is running.
  /// At start, for one worker.
  void connect_to(broker::broker& own) noexcept { broker_ = &own; }
  /// Any thread: offers a connected socket, which becomes a hidden client of the account. The
  /// worker closes it if there is no such account. returns: false while an earlier offer waits; the
  /// socket then stays the caller's. It does not wake the worker. requires: connect_to().
  [[nodiscard]] bool offer_internal(int descriptor, std::string_view account);
  /// Gives control a connection for the catalogue of services, if the account exists.
  void connect_catalogue(accounts::account_id, instant now);
  /// Opens the connections that control and internal clients wait for.
  void poll(instant now);
  /// Whether control lacks its connection to the broker, which poll() opens after a pause.
  [[nodiscard]] bool awaits_control() const noexcept;
  void shutdown(instant now);
  [[nodiscard]] const relay::counters& counts() const noexcept { return relay_.counts(); }

  // relay::control_dialer
  [[nodiscard]] stream::connection* open(stream::handler&, instant now) override;

 private:
  struct internal_offer {
    int descriptor;
    std::string account;
  };
  void connect_internal(instant now);
  /// Gives control its connection to the broker, if it lacks one.
  void connect_control(instant now);
  /// Gives control a connection as an ordinary client, if it has asked for one.
  void connect_client(instant now);
  /// returns: a connection to control that has to get its handler at once, or null.
  [[nodiscard]] stream::connection* connect(char purpose);

  const control_address& control_;
  sockets::transport& sockets_;
  relay::relay relay_;
  broker::broker* broker_ = nullptr;               ///< null: control has no connection to this one
  instant connected_at_{};                         ///< when control got its last one
  unsigned clients_given_ = 0;                     ///< follows control_address::clients_wanted
  std::atomic<internal_offer*> offered_{nullptr};  ///< owned
};

}  // namespace wirebird::worker
