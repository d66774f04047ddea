#pragma once

#include "protocol/route/info.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Plans the data connections of one route (protocol/route/FLOW.md): how many there are, and which
/// worker has each. The server that dialled the route dials them too, one at a time.
class data_connections {
 public:
  /// `own` describes this end of the route. `route_command` is the plane::dial_route that opened
  /// the route, with its credentials, or empty if the peer has dialled.
  data_connections(const protocol::flow_offer& own, const protocol::route_info& peer,
                   std::string route_command);

  /// The worker gets no connection, because it serves another NIC than the route.
  void exclude(std::size_t worker) noexcept { by_worker_[worker] = ~0U; }

  /// returns: an encoded plane::dial_route; nothing if the peer dials, no connection is missing, or
  /// too many attempts failed.
  [[nodiscard]] std::optional<std::string> next_dial(std::uint64_t number);
  /// returns: the workers that may get the next connection, a bit each.
  [[nodiscard]] std::uint64_t open_workers() const noexcept;
  /// Whether a connection of this server is welcome on one of open_workers().
  [[nodiscard]] bool expects(const std::string& server_id) const noexcept {
    return server_id == peer_id_ && missing_ > 0;
  }
  /// Grants a few more attempts. returns: false unless next_dial() has given up.
  [[nodiscard]] bool renew() noexcept;
  [[nodiscard]] bool was_renewed() const noexcept { return was_renewed_; }
  /// Counts a connection that has logged in. returns: false if it is from another server, if it is
  /// surplus, or if another worker has fewer connections.
  [[nodiscard]] bool admit(std::size_t worker, const std::string& server_id);
  /// requires: the connection was admitted.
  void on_closed(std::size_t worker) noexcept;
  /// Whether this end dials and connections are missing.
  [[nodiscard]] bool is_incomplete() const noexcept {
    return missing_ > 0 && !route_command_.empty();
  }

 private:
  std::string route_command_;
  std::string peer_id_;
  std::uint64_t route_at_peer_;
  std::vector<unsigned> by_worker_;  ///< connections, with the route
  unsigned missing_;
  unsigned attempts_left_;
  bool is_dialling_ = false;
  bool was_renewed_ = false;
};

}  // namespace wirebird::agent
