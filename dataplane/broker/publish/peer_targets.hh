#pragma once

#include "dataplane/broker/publish/publication.hh"
#include "dataplane/broker/subjects/match_result.hh"
#include "dataplane/crossing/records.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// A receiver of messages besides this worker's clients: a route of this worker (`route`), the
/// clients of another worker (`worker`), the links of another worker (`worker_routes`), or a
/// link_peer of this worker (`link`).
struct peer {
  subscriber_kind kind = subscriber_kind::worker;
  std::uint64_t number = 0;  ///< of the link_peer; of the route or the worker, below 64
  [[nodiscard]] bool operator==(const peer&) const = default;
};

/// The peers that one message has still to go to: for all their plain subscriptions, or for one
/// member of some of their queue groups. Keeps its memory for the next message.
class peer_targets {
 public:
  /// All peers with plain subscriptions. requires: empty().
  void set_plain(const match_result& targets) noexcept {
    plain_ = {targets.routes(), targets.workers(), targets.route_workers(), targets.links().size()};
  }
  /// The same for a message that goes only to clients and leaf nodes.
  void set_plain_without_routes(const match_result& targets) noexcept {
    plain_ = {0, targets.workers(), targets.leaf_workers(), targets.links().size()};
  }
  /// Routes of this worker, and other workers with routes, a bit each.
  void add_cluster(std::uint64_t routes, std::uint64_t route_workers) noexcept {
    set_of(subscriber_kind::route) |= routes;
    set_of(subscriber_kind::worker_routes) |= route_workers;
  }
  /// `remote`: stands for the members of a peer. returns: false when too many groups are chosen in
  /// the cluster for one message.
  /// `message`: which one of a run, in rising order; above 0 only for links of this worker.
  [[nodiscard]] bool choose(const subscription& remote, std::size_t message = 0) {
    return choose({remote.kind, remote.number}, remote, message);
  }
  [[nodiscard]] bool choose(peer, const subscription& remote, std::size_t message);
  [[nodiscard]] bool choose(peer, std::string_view group);
  void clear() noexcept;

  [[nodiscard]] bool empty() const noexcept {
    return (plain_[0] | plain_[1] | plain_[2] | plain_[3]) == 0 && chosen_.empty();
  }
  /// Plain subscriptions of a peer count one, and so does each member of a queue group. Without
  /// routes of this worker.
  [[nodiscard]] std::size_t count() const noexcept;
  [[nodiscard]] bool wants_plain(peer at) const noexcept {
    return (plain_[index_of(at.kind)] >> at.number & 1) != 0;
  }
  /// returns: routes of this worker that get the message, a bit each.
  [[nodiscard]] std::uint64_t routes() const noexcept;
  /// returns: workers whose clients or routes get the message, a bit each.
  [[nodiscard]] std::uint64_t workers() const noexcept;
  /// Puts the names of groups chosen at this peer into `names`, up to `bytes_max` but at least one.
  /// returns: their number; 0: none is left.
  std::size_t groups_of(peer at, std::size_t bytes_max, std::string& names) const {
    names.clear();
    return chosen_.empty() ? 0 : append_groups(at, bytes_max, names);
  }
  /// The same with all of them, and their messages. The names are valid until the next change.
  void groups_of(peer, std::vector<chosen_group>& groups) const;
  /// The peer has got the message for its plain subscriptions and its first `groups` groups.
  void mark_sent(peer, std::size_t groups);

  // Peers of kind `link`. count() and workers() require that none is left.
  [[nodiscard]] bool has_links() const noexcept { return links_left() > 0 || has_link_groups_; }
  /// So many at the end of match_result::links() have yet to get the message.
  [[nodiscard]] std::size_t links_left() const noexcept {
    return plain_[index_of(subscriber_kind::link)];
  }
  void set_links_left(std::size_t count) noexcept { set_of(subscriber_kind::link) = count; }
  /// returns: the number of one at which a group is chosen.
  [[nodiscard]] std::optional<std::uint64_t> first_link() const noexcept;
  /// As groups_of(), and forgets them. The names are valid until on_links_served().
  void take_groups(peer, std::vector<chosen_group>& groups);
  void on_links_served() noexcept;

  /// Names of groups that one message may have in the cluster. A second message would reach the
  /// plain subscriptions of the same peer again.
  static constexpr std::size_t cluster_names_bytes_max = 16 * 1024;

 private:
  struct choice {
    peer at;
    std::size_t begin = 0;  ///< in names_
    std::size_t size = 0;
    message_set messages = 1;
    const subscription* remote = nullptr;  ///< only compared
  };
  [[nodiscard]] static constexpr std::size_t index_of(subscriber_kind kind) noexcept {
    return static_cast<std::size_t>(kind) - 1;  // a client is no peer
  }
  [[nodiscard]] std::uint64_t& set_of(subscriber_kind kind) noexcept {
    return plain_[index_of(kind)];
  }

  std::size_t append_groups(peer, std::size_t bytes_max, std::string& names) const;

  /// Peers with plain subscriptions by kind, a bit each; for `link` see links_left().
  std::array<std::uint64_t, 4> plain_{};
  bool has_link_groups_ = false;
  std::vector<choice> chosen_;
  std::string names_;
};

}  // namespace wirebird::broker
