#pragma once

#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/types/topology_names.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// How trails name this server and its cluster.
struct search_place {
  search_place(std::string_view server_id, const gateway_rules&) noexcept;

  std::uint32_t server;
  std::uint32_t region = 0;  ///< from the hash that names the cluster in reply subjects
  bool has_gateways;
};

/// What a queue message remembers while it searches a member: which servers have refused it, and
/// how it has entered the present cluster, which decides where it may leave
/// (protocol/route/TOPOLOGY.md).
///
/// The search is depth-first. A step down to a leaf node begins a new *level*, and the return ends
/// it. Only the last level is interpreted. A trail allocates, and exists only after a refusal, a
/// mapping or an import.
///
/// Invariants: after arrive(), a trail has a level, and permits no more than a new message of that
/// peer could reach, except for the servers of this cluster and the regions of its gateways. Each
/// step counts a hop, so every search ends even if servers disagree about their names.
class search_trail {
 public:
  enum class entrance : char {
    inside = 'i',    ///< a client or a leaf node has published it, so it may go anywhere
    gateway = 'g',   ///< it may go on to other regions, but to no hub
    hub = 'h',       ///< it leaves only through the connection that has brought it
    mapped = 'm',    ///< a mapping keeps it from this cluster, so it only returns to its sender
    returned = 'r',  ///< a leaf node has returned the first copy, whose entrance is unknown
    confined = 'c',  ///< it came from a hub under another name, and never leaves
  };
  enum class mark : char {
    asked = 'A',      ///< a server whose clients have refused it
    finished = 'F',   ///< a server that has no leaf connection left to try either
    link = 'L',       ///< see digest_of_link()
    site_name = 'N',  ///< the cluster name of a leaf node that has sent it here
    site = 'S',       ///< the token of such a site; it stays across gateways
    region = 'R',     ///< a cluster that it has left through a gateway
  };

  /// The trail of a message that has entered this cluster in this way.
  explicit search_trail(entrance way) noexcept : way_(way) {}
  /// returns: nothing if the name is malformed.
  [[nodiscard]] static std::optional<search_trail> read(std::string_view name);
  /// returns: the trail in the message's source, or else the one with which its search begins.
  [[nodiscard]] static search_trail of(const publication&, const search_place&);
  [[nodiscard]] static bool is_in(const publisher_ref& from) noexcept {
    return from.link != nullptr && is_trail(from.link->note());
  }
  /// returns: the trail for the first copy of a hub's message to this leaf node; empty if it needs
  /// none. Without it, a returned copy that an import has made could go up to another hub.
  [[nodiscard]] static std::string of_first_copy(const link_source& hub, const link_peer& leaf);
  [[nodiscard]] static std::uint32_t digest_of_link(const search_place&,
                                                    std::uint64_t peer) noexcept;
  [[nodiscard]] std::string name() const;

  /// The message leaves for this peer. `is_finished`: see mark::finished.
  void depart(const link_peer&, const search_place&, bool is_finished);
  /// It has come from this connection. `site`: the token of a leaf node's site, if it has one.
  void arrive(const link_source&, std::uint64_t connection, std::optional<std::uint64_t> site,
              const search_place&);
  /// The link of this peer has not taken the message.
  void skip(std::uint64_t peer, const search_place&);
  /// requires: it has just arrived through a leaf connection, and has not been here before.
  void bar_members(const search_place&);

  [[nodiscard]] bool has(mark, std::uint32_t digest) const;
  [[nodiscard]] bool has_asked(std::uint32_t server) const {
    return has(mark::asked, server) || has(mark::finished, server);
  }
  /// Whether the message must not take another step.
  [[nodiscard]] bool is_full() const noexcept;
  /// Whether the last step over a leaf connection may have led back to where the message had been.
  [[nodiscard]] bool is_return() const noexcept { return is_return_; }
  [[nodiscard]] entrance way() const noexcept { return way_; }
  /// The server of this cluster at which the message has entered; 0 if that is unknown.
  [[nodiscard]] std::uint32_t entry_server() const noexcept { return server_; }
  /// The low half of the id of the connection that has brought it there.
  [[nodiscard]] std::uint32_t entry_connection() const noexcept { return connection_; }
  /// Whether the message has entered the cluster through the connection of this peer.
  [[nodiscard]] bool has_entered_through(const link_peer& peer,
                                         const search_place& self) const noexcept {
    return !peer.is_import && server_ == self.server &&
           connection_ == static_cast<std::uint32_t>(peer.link);
  }
  /// Whether only this cluster has had the message since this hub has sent it. A leaf node could
  /// have replaced its content.
  [[nodiscard]] bool is_unchanged_from(const link_peer& hub, const search_place&) const noexcept;
  /// Whether it was published behind a leaf connection with this cluster name.
  [[nodiscard]] bool is_from(std::string_view name) const noexcept {
    return origin_ == short_digest_of(name);
  }
  [[nodiscard]] bool may_be_from(std::string_view name) const noexcept {
    return origin_ == any_origin || is_from(name);
  }

 private:
  static constexpr std::uint32_t any_origin = UINT32_MAX;

  void add(mark, std::uint32_t digest);
  [[nodiscard]] bool read_level(std::string_view);
  void append_level(std::string&) const;
  void begin_level(entrance, std::uint32_t origin);

  std::uint16_t hops_ = 0;
  bool is_return_ = false;
  bool has_level_ = true;  ///< false only on the way up from the outermost level
  std::string outer_;      ///< the levels of the hubs, each followed by a slash
  entrance way_;
  std::uint32_t server_ = 0;
  std::uint32_t connection_ = 0;
  std::uint32_t origin_ = 0;  ///< digest of a cluster name; 0: no leaf node has published it
  std::string marks_;
};

}  // namespace wirebird::broker
