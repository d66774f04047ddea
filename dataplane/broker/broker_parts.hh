#pragma once

#include "dataplane/broker/broker.hh"
#include "dataplane/broker/client/client_state.hh"
#include "dataplane/broker/hosts/engine_host.hh"
#include "dataplane/broker/hosts/lame_duck_host.hh"
#include "dataplane/broker/leaf/leaves.hh"
#include "dataplane/broker/link/links.hh"
#include "dataplane/broker/route/routes.hh"

#include <memory>
#include <vector>

namespace wirebird::broker {

/// The members of a broker. Only the broker's own sources include this header.
struct broker::parts : client_state {
  parts(broker&, const options&, const protocol::server_info&, arena&, timer_wheel&,
        stream::scheduler&, random&, const siphash_key&, id_source&, event_sink&,
        const crossing::peer_workers&);
  ~parts();

  struct mqtt_acceptor final : stream::acceptor {
    explicit mqtt_acceptor(broker& of) noexcept : owner(of) {}
    stream::handler* on_accepted(stream::connection& client, instant now) override {
      return owner.accept_client(client, true, now);
    }
    broker& owner;
    module_maker make_module = nullptr;
  };

  [[nodiscard]] link_host& host_of(protocol::link_kind kind) noexcept {
    if (kind == protocol::link_kind::leaf) return leaf_nodes;
    return kind == protocol::link_kind::route ? cluster : gateways;
  }
  void remove(client_session&);
  void tell_next(instant now);
  void review_next(instant now);

  links all_links;
  class routes cluster;
  class routes gateways;
  engine_host engine;
  leaves leaf_nodes;
  mqtt_acceptor mqtt_clients;
  std::unique_ptr<dialect_host> mqtt;  ///< null until the first MQTT client
  std::size_t to_tell = 0;             ///< one past the highest place that may lack the last INFO
  const auth::user_mapping* successors = nullptr;  ///< null: only accounts are reviewed
  std::size_t to_review = 0;  ///< one past the highest place that was not reviewed yet
  stream::job<parts, &parts::tell_next> telling{*this};
  stream::job<parts, &parts::review_next> reviewing{*this};
  std::vector<std::unique_ptr<client_session>> sessions;
  std::unique_ptr<client_session> control;  ///< wirebird-control; null: it is not connected
  std::vector<std::unique_ptr<client_session>> internals;
  std::uint64_t controls = 0;  ///< times that it or an internal client has connected
  lame_duck_host lame_duck;
  /// The positions of list_subscriptions().
  subscription_walk listed_clients, listed_leaves;
  subject_walk listed_routes;
};

}  // namespace wirebird::broker
