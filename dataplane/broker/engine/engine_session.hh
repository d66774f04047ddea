#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/engine/engine_gate.hh"
#include "dataplane/broker/engine/engine_traces.hh"
#include "dataplane/broker/engine/source_requests.hh"
#include "dataplane/broker/link/link_session.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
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

  /// The engine has applied a change. It has discarded the interest of accounts that it did not
  /// know before, so a route sends all interest again. A leaf connection keeps its first
  /// `max_payload`, so it closes if that is too low now.
  void follow_reload(instant now);
  /// Sends a PING, whose answer shows that the engine has read all earlier messages.
  void request_confirmation(instant now) { awaits_pong_ = is_up_ && send_ping(now); }
  [[nodiscard]] bool awaits_confirmation() const noexcept { return is_open() && awaits_pong_; }

  // For engine_api.
  [[nodiscard]] bool is_of_later_account() const noexcept { return is_later_; }
  [[nodiscard]] bool is_up() const noexcept { return is_up_; }
  void on_interest_known() noexcept;
  /// Sets interest that the engine does not announce.
  void assume_interest(std::string_view subject, std::string_view queue, bool wanted);

  // For source_requests. They do nothing on a closed link.
  void send_message(std::string_view account, std::string_view subject, std::string_view payload,
                    instant now);
  void retry_sources(std::string_view account, instant now);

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
  void on_finished() override;
  void on_interest_sent(instant now) override;
  [[nodiscard]] bool accepts_interest(std::string_view subject) const override;
  [[nodiscard]] bool may_trace_to(std::string_view) const override { return false; }
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const override;
  void on_subscribe(const protocol::route_subscribe_op&, instant now) override;
  void on_unsubscribe(const protocol::route_unsubscribe_op&, instant now) override;
  void publish(publication&, std::string_view queues, instant now) override;

  /// Wirebird applies the system account's imports, and the engine must not do so too.
  [[nodiscard]] bool lets_out(std::string_view subject, std::string_view queue) const override;

  [[nodiscard]] bool is_route() const noexcept { return !gate_.cluster.empty(); }
  void carry_system_account();
  void admit_leaf(const std::string& account_name, const std::string& engine_id, instant now);
  [[nodiscard]] bool is_hidden(std::string_view subject) const noexcept {
    return hides_system_ && subject.starts_with("$SYS.REQ.");
  }
  /// Makes the engine retry the account's mirrors and sources, which may otherwise pause for two
  /// minutes. returns: the line that the engine needs for that, if any.
  [[nodiscard]] std::string begin_source_retry(std::string_view account) const;
  /// `account`: as in a line of the engine, so it is empty on a leaf connection.
  [[nodiscard]] bool is_source_reply(std::string_view account, std::string_view subject) const;
  [[nodiscard]] source_requests& sources_of(std::string_view account);
  /// The rest of publish() for the system account, trace events and the requests of sources.
  void publish_inspected(publication&, std::string_view queues, instant now);
  /// Handles a message whose subject begins with `$SYS.` in the system account. returns: false if
  /// the caller has to publish it.
  [[nodiscard]] bool take_system_message(const publication&, std::string_view queues, instant now);
  /// Makes a clustered engine load an account of operator mode, once for each link.
  void append_account_load(std::string& lines, std::string_view account) const;
  void refuse(std::string_view error, instant now);

  engine_links& owner_;
  engine_gate& gate_;
  login_timer login_timer_{*this};
  engine_traces traces_{*this, state_};
  /// Events for wirebird-control count as coming from a route, so that they stay off the routes.
  link_source control_source_;
  /// By account. Announcing interest, which is otherwise constant, notifies them.
  mutable std::map<std::string, source_requests, std::less<>> sources_;
  mutable std::set<account_id> loaded_accounts_;  ///< see append_account_load()
  const bool is_for_full_disk_ = gate_.is_full.load(std::memory_order_relaxed);
  std::uint32_t payload_max_ = UINT32_MAX;  ///< that the engine takes on this link
  bool is_later_ = false;                   ///< the engine did not know the account at its start
  bool has_answered_ = false;               ///< the engine's first interest is known
  bool is_up_ = false;
  bool awaits_pong_ = false;
  bool hides_system_ = false;  ///< a leaf connection of another account than the system account
};

}  // namespace wirebird::broker
