#pragma once

#include "control/common/resolver.hh"
#include "control/daemon/cluster/link_table.hh"
#include "control/daemon/cluster/route_decider.hh"
#include "control/daemon/plane/link.hh"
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

/// Connects the state machines of routes, leaf nodes and gateways with wirebird, a clock and the
/// resolver. On the loop.
class cluster_link {
 public:
  /// returns: whether these settings of wirebird ask for links of any kind.
  [[nodiscard]] static bool is_wanted(const std::string& settings);

  /// requires: the process is not in its sandbox yet. `to` outlives this.
  /// `on_broken`: this process cannot do its work any more and has to start anew.
  cluster_link(boost::asio::io_context& loop, link& to, const std::string& settings,
               std::function<void()> on_broken);

  /// Takes over the decisions about links.
  void start(const std::string& settings);
  /// After a reload.
  void configure(const std::string& settings);
  void on_message(const protocol::plane::from_wirebird&);
  /// Discovery has found routes of these servers and no others, each by a DNS name or by none.
  void on_found(const std::map<host_port, std::string>& routes);
  /// A line for wirebird's log.
  void log(std::string_view text) { links_.log(text); }

  [[nodiscard]] bool serves_leaf_nodes() const noexcept { return serves_leaf_nodes_; }
  /// For pages.
  [[nodiscard]] cluster_view view() const { return links_.view(); }

 private:
  /// Sends packets in order; those without room in the socket wait. Beyond `waiting_max` they are
  /// dropped, and wirebird repeats its state, which shows what is missing.
  void send(std::string packet);
  static constexpr std::size_t waiting_max = 4096;
  void send_waiting();
  /// Does what is due, and sets the timer for the rest. Follows every event.
  void resume();

  link& link_;
  own_log log_;
  std::deque<std::string> waiting_;
  boost::asio::steady_timer send_timer_;
  boost::asio::steady_timer timer_;
  resolver resolver_;
  link_table links_;
  route_decider* routes_ = nullptr;  ///< in links_; null without a cluster port
  bool serves_leaf_nodes_ = false;
};

}  // namespace wirebird::control
