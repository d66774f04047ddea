#pragma once

#include "tests/broker/links/linked_server.hh"

#include <array>
#include <cstdint>
#include <deque>
#include <list>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Clusters in memory, joined by gateways and leaf connections, in virtual time. Bytes arrive late
/// and in pieces. A link that has ended is dialled again, at any server of the other cluster. A
/// connection that ends without a cut fails the test. WIREBIRD_TRACE prints all bytes.
class link_network {
 public:
  static constexpr duration tick = 2ms;
  static constexpr duration delay_max = 12ms;
  /// Enough for a handshake, or for a message and its response on the longest path.
  static constexpr duration settling_time = 300ms;

  link_network(const std::vector<cluster_plan>&, random&);
  ~link_network();
  link_network(const link_network&) = delete;
  link_network& operator=(const link_network&) = delete;

  /// Lets one tick pass.
  void step();
  /// Breaks a random connection and loses its bytes in flight. Each end gets a reset at a time of
  /// its own, or is left to find out by its PINGs.
  void cut_any();
  /// Every link has a connection, and both ends of each broken one have ended.
  [[nodiscard]] bool is_whole() const;
  void trace(const std::string& from, const std::string& to, std::string_view bytes);

  std::deque<linked_server> nodes;
  instant now = instant{} + 1h;
  std::uint64_t messages_sent = 0;  ///< flushes of links that contain a message
  std::uint64_t digest = 0;         ///< of all traced bytes

 private:
  struct link {
    protocol::link_kind kind;
    linked_server* from;
    std::vector<linked_server*> targets;
    std::string account{};
    instant dial_at{};  ///< never: it has a connection
  };
  struct end {
    linked_server* node;
    wire* socket;
    std::deque<std::pair<instant, std::string>> in_flight{};  ///< from this end
    instant reset_at = never;
  };
  struct connection {
    link* of;                 ///< null once it is to be dialled again
    std::array<end, 2> ends;  ///< the first has dialled
    duration delay;
    bool is_cut = false;
  };

  [[nodiscard]] duration any_time_below(duration);
  [[nodiscard]] std::vector<linked_server*> members_of(std::size_t cluster);
  void dial(link&);
  void carry(end& from, const end& to, duration delay);
  void follow_cut(connection&);

  random& choices_;
  bool prints_;
  std::vector<link> links_;
  std::list<connection> connections_;
};

}  // namespace wirebird::broker
