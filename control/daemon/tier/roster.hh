#pragma once

#include "control/daemon/plane/cluster_view.hh"
#include "control/daemon/tier/node.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::control::tier {

/// returns: the name without the suffix that a node with a clustered storage engine has on routes.
[[nodiscard]] std::string_view configured_name(std::string_view name);

struct node_event {
  std::uint64_t number = 0;
  std::int64_t time_ns = 0;
  std::string_view type;
  std::string node_id;
  std::string name;
  std::string reporter;  ///< as in node
  std::string_view reason;
};

/// The nodes that this server has learnt of, their states, and the changes of those. A node that is
/// gone stays for a day, or until a node with its name returns. It reads no clock and sends
/// nothing.
class roster {
 public:
  using node_map = std::map<std::string, node, std::less<>>;

  roster(std::string own_id, moment now);

  /// A server has sent a message. returns: its node, or null if the roster is full.
  [[nodiscard]] node* on_server_message(const std::string& id, const std::string& name,
                                        const std::string& cluster, moment now);
  /// Adds a node with a new id, if need be in place of one that is gone. `has_just_joined`: it has
  /// joined just now, and gets an event. returns: the node, or null if the roster is full.
  [[nodiscard]] node* add(node new_node, bool has_just_joined, moment now);
  /// A server has a route to the node `id` at `ip`, which is the node's host unless it has one.
  void on_route_address(std::string_view id, std::string ip);
  /// Requests have been sent to all servers.
  void on_asked(moment now);
  /// Updates the states from this server's routes and the links that others have reported.
  void review(const cluster_view& own, moment now);

  [[nodiscard]] const std::string& own_id() const noexcept { return own_id_; }
  [[nodiscard]] const node_map& nodes() const noexcept { return nodes_; }
  /// returns: null for an unknown id.
  [[nodiscard]] const node* find(std::string_view id) const noexcept;
  /// Oldest first.
  [[nodiscard]] const std::deque<node_event>& events() const noexcept { return events_; }

  static constexpr std::size_t nodes_max = 1024;
  static constexpr std::size_t events_max = 256;
  static constexpr auto silence_max = std::chrono::seconds(3);
  static constexpr auto gone_time_max = std::chrono::hours(24);

 private:
  /// Removes the nodes that a server with this id, name and cluster succeeds.
  /// returns: whether one of them was gone.
  bool remove_predecessors(const node& server);
  /// Servers without a name have no identity, so a new one replaces the last one that has gone from
  /// this server's cluster. returns: whether there was one.
  bool remove_unnamed_predecessor(const node& server);
  [[nodiscard]] std::set<std::string> linked_ids(const cluster_view& own, moment now);
  void enter(node&, node_state, moment now);
  void add_event(const node&, std::string_view type, std::string_view reason, moment now);

  std::string own_id_;
  node_map nodes_;
  std::deque<node_event> events_;
  std::uint64_t events_total_ = 0;
};

}  // namespace wirebird::control::tier
