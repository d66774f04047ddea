#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/broker/client/advisory.hh"
#include "dataplane/broker/leaf/leaf_permissions.hh"
#include "dataplane/broker/leaf/loop_detector.hh"
#include "dataplane/broker/link/edge_flow.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/broker/login/logins.hh"
#include "dataplane/broker/types/leaf_rules.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

class leaf_topology;
class leaves;

/// One leaf connection: what is the same at both of its ends once the handshake is over. It joins
/// one account here to one account of the peer. The worker's `leaves` owns it, on its thread.
class leaf_session : public link_session, private loop_listener, private link_filter {
 public:
  struct collaborators : link_session::collaborators {
    class logins& logins;
    const slow_consumer_advisories& advisories;
    const protocol::server_info* const& identity;
    const server_names& names;
    const siphash_key& secret;
    id_source& ids;
  };

  ~leaf_session() override;

  [[nodiscard]] client_identity identity() const noexcept final;
  /// route_table::lowest_identity() has changed.
  void follow_routes();

  [[nodiscard]] session_summary describe() const noexcept override;
  /// The snapshot, or an account, has changed. `successors`: null if no login has.
  virtual void review(const auth::user_mapping* successors, instant now) = 0;
  /// Lists the entry of the peer's interest below `cursor`, which counts down. returns: whether
  /// there was one.
  bool list_next(std::size_t& cursor, subscription_sink&) const;
  std::size_t position = 0;  ///< among the sessions of `leaves`

 protected:
  /// What the handshake has told of the peer.
  struct peer_description {
    std::string_view name;
    std::string_view cluster;  ///< empty: it has none
    std::string_view domain;
    bool has_jetstream = false;
    bool takes_standby = false;
    bool has_headers = false;
    bool traces = false;
    bool is_isolated = false;
    edge_flow::offers offers;
  };

  leaf_session(leaves&, const collaborators&, links&, stream::connection&, link_class, instant now);

  [[nodiscard]] const leaf_rules& rules() const noexcept { return *flow_.rules.leaf; }
  /// returns: the name of this server's cluster; empty if it has none.
  [[nodiscard]] std::string_view own_cluster() const noexcept;
  void set_peer_name(std::string_view);
  /// Ends the handshake: interest and messages flow from now on.
  void join(account_state&, const peer_description&, instant now);
  /// Logs `text`, sends it as an error, and closes. `reason`: what events say; empty: the text.
  void refuse(const std::string& text, instant now, std::string_view reason = {});

  /// returns: whether the INFO was for leaf_topology.
  [[nodiscard]] bool take_topology_info(std::string_view json);

  // link_session.
  void on_peer_error(std::string_view text, instant now) override;
  void on_protocol_error(protocol::protocol_error, instant now) final;
  void on_closed(std::string_view reason) override;
  void on_subscribe(const protocol::route_subscribe_op&, instant now) override;
  void publish(publication&, std::string_view queues, instant now) override;

  leaves& leaves_;
  const collaborators& server_;
  leaf_permissions permissions_;
  std::string peer_name_;

 private:
  void on_finished() final;
  void on_listening() final;
  void on_interest_sent(instant now) final;
  void on_interest_repeated() final;
  void on_interest_lacking() final;
  void on_leaving(instant now) final;
  void on_accounts_changed() final;
  void on_pong(instant now) final;
  void on_flow(const protocol::flow_op& op, instant now) final { edge_->on_line(op, now); }
  void report_stall(const publisher_stall&, instant now) final;
  [[nodiscard]] bool lets_out(std::string_view subject, std::string_view queue) const final;
  [[nodiscard]] bool lets_return(std::string_view subject) const final {
    return permissions_.lets_return(subject);
  }
  [[nodiscard]] bool permits(std::string_view subject, link_direction) const final;
  [[nodiscard]] bool denies(std::string_view subject) const final {
    return permissions_.denies(subject);
  }
  [[nodiscard]] bool denies_input(std::string_view subject) const final {
    return permissions_.denies_input(subject);
  }
  [[nodiscard]] site_names sites() const noexcept final;
  [[nodiscard]] bool may_trace_to(std::string_view destination) const final;
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const final;
  void set_border(const account_state&, std::string_view peer_domain);
  /// Writes to the log where two nats-servers would form one JetStream over this connection.
  void report_extension(const account_state&, const peer_description&);
  void on_unsubscribe(const protocol::route_unsubscribe_op&, instant now) final;
  void on_loop(instant now) final;
  void on_loop_subject_released(std::string_view subject, instant now) final;
  /// Logs the first subject of MQTT that does not pass. returns: whether this is such a subject.
  bool report_if_mqtt(std::string_view subject);

  instant start_;
  loop_detector loops_;
  std::unique_ptr<edge_flow> edge_;          ///< null without an offer of back-pressure
  std::unique_ptr<leaf_topology> topology_;  ///< null with an older peer
  bool has_reported_mqtt_ = false;
};

}  // namespace wirebird::broker
