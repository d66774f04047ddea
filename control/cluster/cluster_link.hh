#pragma once

#include "control/cluster/actions.hh"
#include "control/cluster/cluster.hh"
#include "control/common/resolver.hh"
#include "control/plane/link.hh"
#include "control/process/own_log.hh"
#include "protocol/plane/messages.hh"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Connects the state machine of the cluster with wirebird: messages of the link become events, and
/// orders become messages. On the loop.
class cluster_link final : private cluster_actions {
 public:
  /// requires: the process is not in its sandbox yet. `to` outlives this.
  /// `on_broken`: this process cannot do its work any more and has to start anew.
  cluster_link(boost::asio::io_context& loop, link& to, const cluster_settings&,
               std::function<void()> on_broken);

  /// Takes over the decisions about routes.
  void start();
  /// After a reload.
  void configure(const cluster_settings&);
  void on_message(const protocol::plane::from_wirebird&);
  /// Discovery has found routes of these servers and no others, each by a DNS name or by none.
  void on_found(const std::map<host_port, std::string>& routes);
  /// A line for wirebird's log.
  void log(std::string_view text) override;

  /// For pages.
  [[nodiscard]] cluster_view view() const { return cluster_.view(); }

 private:
  void set_info(const protocol::route_info&) override;
  void dial(const dial_attempt&) override;
  void resolve(const std::string& host, bool is_configured) override;
  void register_route(std::uint64_t route, const protocol::route_info&,
                      const protocol::route_connect*) override;
  void send_info(std::uint64_t route, const protocol::route_info&, bool is_gossip) override;
  void close_route(std::uint64_t route, std::string_view error, std::string_view reason) override;
  void set_client_urls(const std::string& cluster, const url_lists& plain,
                       const url_lists& websocket) override;

  /// Sends packets in order; those without room in the socket wait. Beyond `waiting_max` they are
  /// dropped, and wirebird repeats its state, which shows what is missing.
  void send(std::string packet);
  static constexpr std::size_t waiting_max = 4096;
  void send_waiting();
  /// Does what is due, and sets the timer for the rest. Follows every event.
  void resume();

  link& link_;
  cluster_settings settings_;  ///< as wirebird wrote them last
  own_log log_;
  std::deque<std::string> waiting_;
  boost::asio::steady_timer send_timer_;
  boost::asio::steady_timer timer_;
  std::map<host_port, std::string> found_;  ///< by discovery
  resolver resolver_;
  cluster cluster_;
};

}  // namespace wirebird::control
