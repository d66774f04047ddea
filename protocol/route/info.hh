#pragma once

#include "protocol/server_info.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

/// The value of `proto` from which a server traces messages.
inline constexpr int tracing_route_proto = 3;

/// Subjects that a route permits; both lists empty: all.
struct subject_rules {
  std::vector<std::string> allow;
  std::vector<std::string> deny;

  [[nodiscard]] bool empty() const noexcept { return allow.empty() && deny.empty(); }
  [[nodiscard]] bool operator==(const subject_rules&) const = default;

  static void fields(auto& self, auto& of) {
    of.add_if_set("allow", self.allow);
    of.add_if_set("deny", self.deny);
  }
};

/// Offers the FLOW protocol (FLOW.md) on the connection that carries the INFO.
struct flow_offer {
  std::uint64_t connection = 0;  ///< the sender's id of this connection
  unsigned worker = 0;           ///< the sender's worker that serves it
  unsigned workers = 0;
  unsigned connections_max = 0;       ///< for one peer, with the route
  bool separates_directions = false;  ///< it offers a connection for each direction

  [[nodiscard]] bool empty() const noexcept { return connection == 0; }

  static void fields(auto& self, auto& of) {
    of.add("connection", self.connection);
    of.add("worker", self.worker);
    of.add("workers", self.workers);
    of.add("connections_max", self.connections_max);
    // Release 0.8.0 needs these two keys, which hold for every peer with an offer.
    of.write_only("counts_passes", true);
    of.write_only("shares_connections", true);
    of.add_if_set("separates_directions", self.separates_directions);
  }
};

/// With fewer workers, a connection for each direction gains little and takes a worker from
/// clients.
inline constexpr unsigned separating_workers_min = 8;

/// The connections of a route, which both ends derive from their offers.
struct route_layout {
  unsigned connections = 1;           ///< with the route
  bool separates_directions = false;  ///< the data connection carries all messages of the dialler

  /// Whether the workers without a connection are spread over all connections.
  [[nodiscard]] bool shares_connections() const noexcept {
    return connections > 1 && !separates_directions;
  }
};
[[nodiscard]] route_layout layout_of(const flow_offer& own, const flow_offer& peer) noexcept;

/// What INFO says between servers of a cluster. Read from a peer, a missing field has its default.
struct route_info {
  std::string server_id;
  std::string server_name;
  std::string version;
  int proto = 0;  ///< 2: what 2.9.10 sends; see tracing_route_proto
  std::string git_commit;
  std::string go;
  std::string host;  ///< of the listener for routes, with `port`: where others dial
  std::uint16_t port = 0;
  bool headers = false;
  bool auth_required = false;
  bool tls_required = false;
  bool tls_verify = false;
  std::int64_t max_payload = 0;
  bool jetstream = false;
  std::string ip;  ///< `nats-route://host:port/`: in gossip, the address to dial
  std::string nonce;
  std::string cluster;
  bool cluster_dynamic = false;  ///< `cluster` was drawn, not configured
  std::string domain;
  std::vector<std::string> connect_urls;  ///< where the sender's own clients connect
  std::vector<std::string> ws_connect_urls;
  bool ldm = false;  ///< the sender is in lame duck mode
  subject_rules import_rules;
  subject_rules export_rules;
  bool lnoc = false;     ///< takes LS+, LS- and LMSG
  bool lnocu = false;    ///< takes the origin in LS-, and sends it to a peer that does
  bool ln = false;       ///< takes the origin `_` for leaf nodes that name no cluster
  std::string wirebird;  ///< our own version; nats-server has no such field
  std::string role;      ///< `server_role` of statsz_role.hh, or empty
  std::vector<std::string> leafnode_urls;  ///< where leaf nodes dial the sender
  std::string gateway_url;                 ///< where other clusters dial the sender

  // Only read: what newer servers and gateways add, and we never pass on.
  std::string gateway;
  std::string compression;           ///< workers add our own mode
  flow_offer flow;                   ///< workers add our own offer
  std::string route_account;         ///< the connection is for this account alone
  std::int64_t route_pool_size = 0;  ///< connections that the sender would open to each peer

  static void fields(auto& self, auto& of) {
    name_server(self, of);
    of.add("max_payload", self.max_payload);
    of.add_if_set("jetstream", self.jetstream);
    of.add_if_set("ip", self.ip);
    of.add_if_set("nonce", self.nonce);
    of.add_if_set("cluster", self.cluster);
    of.add_if_set("cluster_dynamic", self.cluster_dynamic);
    of.add_if_set("domain", self.domain);
    of.add_if_set("connect_urls", self.connect_urls);
    of.add_if_set("ws_connect_urls", self.ws_connect_urls);
    of.add_if_set("ldm", self.ldm);
    of.add_if_set("import", self.import_rules);
    of.add_if_set("export", self.export_rules);
    of.add_if_set("lnoc", self.lnoc);
    of.add_if_set("lnocu", self.lnocu);
    of.add_if_set("ln", self.ln);
    of.add_if_set("gateway_url", self.gateway_url);
    of.add_if_set("leafnode_urls", self.leafnode_urls);
    of.add_if_set("wirebird", self.wirebird);
    of.add_if_set("wirebird_role", self.role);
    of.read_only("gateway", self.gateway);
    of.read_only("compression", self.compression);
    of.read_only("wirebird_flow", self.flow);
    of.read_only("route_account", self.route_account);
    of.read_only("route_pool_size", self.route_pool_size);
  }
};

/// The text between `INFO ` and the line end.
[[nodiscard]] std::string to_json(const route_info&);
[[nodiscard]] std::string to_json(const flow_offer&);

/// The whole line about the sender itself: there a blank stands before CR LF.
[[nodiscard]] std::string info_line(const route_info&);

/// The whole line that tells other servers of a peer: no nonce, and no blank before CR LF.
[[nodiscard]] std::string gossip_line(const route_info&);

/// Reads into a new `info`; unknown keys are ignored. returns: false for malformed text or a wrong
/// type (such an INFO closes the route silently).
[[nodiscard]] bool read_info(std::string_view json, route_info& info);

}  // namespace wirebird::protocol
