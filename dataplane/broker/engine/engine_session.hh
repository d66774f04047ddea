#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/engine/engine_gate.hh"
#include "dataplane/broker/link/link_session.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::broker {

class engine_links;

/// One connection from the storage engine: a leaf connection for one account, or a route for all
/// (engine_gate.hh). Either way the engine is a part of this node, so other servers see its
/// interest and messages as those of clients.
///
///     INFO --CONNECT with the secret--> registered, PING --PONG--> up
class engine_session final : public link_session, private link_filter {
 public:
  engine_session(engine_links&, engine_gate&, broker_state&, links&, stream::connection&,
                 std::uint64_t id, instant now);

  /// returns: false when there is no memory for INFO.
  [[nodiscard]] bool greet(const endpoint& local, instant now);

  /// The disk has filled up or has room again since this link was opened.
  [[nodiscard]] bool is_outdated() const noexcept {
    return gate_.is_full.load(std::memory_order_relaxed) != is_for_full_disk_;
  }

  /// Sends all interest again if the engine has reloaded since the last call.
  void follow_reloads();
  /// Counts this link as up once the engine's first interest has arrived. requires: other workers
  /// can see all that has been sent to them, so that none answers `no responders` afterwards.
  void count_if_up() noexcept;

  // stream::handler and subscriber.
  void on_ended(stream::end_reason, instant now) override;
  [[nodiscard]] client_identity identity() const noexcept override;

 private:
  struct login_timer final : timer {
    explicit login_timer(engine_session& of) noexcept : owner(of) {}
    void on_timer(instant now) override { owner.refuse("Authentication Timeout", now); }
    engine_session& owner;
  };

  // link_session.
  [[nodiscard]] bool may_begin(char first, instant now) override;
  void on_connect(std::string_view json, instant now) override;
  void on_info(std::string_view json, instant now) override;
  void on_peer_error(std::string_view text, instant now) override;
  void on_protocol_error(protocol::protocol_error, instant now) override;
  void on_closed(std::string_view reason) override;
  void on_pong(instant now) override;
  void on_work() noexcept override;
  void on_interest_sent(instant now) override;
  [[nodiscard]] bool accepts_interest(std::string_view subject) const override;
  [[nodiscard]] bool may_trace_to(std::string_view) const override { return false; }
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const override;

  /// Wirebird answers the `$SYS` requests of ordinary accounts, and the engine must not do so too.
  [[nodiscard]] bool lets_out(std::string_view subject, std::string_view queue) const override;

  [[nodiscard]] bool is_route() const noexcept { return !gate_.cluster.empty(); }
  void admit_leaf(const std::string& account_name, instant now);
  void refuse(std::string_view error, instant now);

  engine_links& owner_;
  engine_gate& gate_;
  login_timer login_timer_{*this};
  const bool is_for_full_disk_ = gate_.is_full.load(std::memory_order_relaxed);
  std::uint32_t reloads_ = gate_.reloads.load(std::memory_order_relaxed);
  bool has_answered_ = false;  ///< the first PING
  bool is_up_ = false;
  bool hides_system_ = false;  ///< a leaf connection of another account than the system account
};

}  // namespace wirebird::broker
