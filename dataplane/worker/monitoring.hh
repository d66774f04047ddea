#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/broker.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/sockets/transport.hh"

#include <atomic>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::worker {

/// How workers reach wirebird-control. The main thread says whether control is running.
struct control_address {
  /// Our end of a seqpacket socket pair. Control receives one connection with each packet at the
  /// other end.
  int handover = -1;
  std::atomic<bool> up{false};
  std::atomic<bool> serves_requests{false};  ///< it is to have a connection to the broker
  std::atomic<unsigned> clients_wanted{0};   ///< times that it has asked to connect as a client
};

/// What one worker does for wirebird-control: the relay of monitoring pages, control's connection
/// to the broker, and local sockets to control if the worker has no kernel transport for them. On
/// the worker's thread.
class monitoring final : public relay::control_dialer {
 public:
  /// `sockets`: the worker's kernel transport; null: this object creates one. All arguments outlive
  /// it.
  monitoring(const control_address&, sockets::transport* sockets, arena&, timer_wheel&);
  ~monitoring();

  /// errno of creating the transport; 0 on success.
  [[nodiscard]] int error() const noexcept { return own_ ? own_->error() : 0; }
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
  /// Any thread: such a client has written or read. It does not wake the worker. returns: whether
  /// the worker must be woken to notice that.
  [[nodiscard]] bool on_internal_activity() noexcept {
    if (own_) must_look_.store(true, std::memory_order_release);
    return own_.has_value();
  }
  /// returns: the transport, for the links of a storage engine that a reload adds. Each poll()
  /// serves it from now on.
  [[nodiscard]] sockets::transport& share_transport() noexcept {
    is_shared_ = true;
    return sockets_;
  }
  /// Reads from control if this object has its own transport. returns: whether there was work.
  [[nodiscard]] bool poll(instant now);
  void flush(instant now) { relay_.flush(now); }
  /// Whether something waits for the next flush().
  [[nodiscard]] bool has_work() const noexcept { return relay_.has_work(); }
  void shutdown(instant now);
  /// A worker that sleeps at its port does not notice control's answers, so it sleeps only briefly
  /// while pages are being served or control is a client.
  [[nodiscard]] duration rest_limit(duration time) const noexcept;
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
  /// Control's client has sent something lately, so the next request may come soon.
  [[nodiscard]] bool has_busy_client() const noexcept;
  /// returns: a connection to control that has to get its handler at once, or null.
  [[nodiscard]] stream::connection* connect(char purpose);

  const control_address& control_;
  std::optional<sockets::transport> own_;
  sockets::transport& sockets_;
  relay::relay relay_;
  broker::broker* broker_ = nullptr;               ///< null: control has no connection to this one
  instant connected_at_{};                         ///< when control got its last one
  instant looked_at_{};                            ///< when own_ was polled last
  instant heard_at_{};                             ///< when it had input last
  unsigned clients_given_ = 0;                     ///< follows control_address::clients_wanted
  std::atomic<internal_offer*> offered_{nullptr};  ///< owned
  std::atomic<bool> must_look_{false};
  bool is_shared_ = false;
};

}  // namespace wirebird::worker
