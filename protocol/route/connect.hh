#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::protocol {

/// What CONNECT says between servers of a cluster; only the server that dialled sends one. Read
/// from a peer, a missing field has its default.
struct route_connect {
  bool echo = true;  ///< a queue message that finds no member may come back to the sender
  bool verbose = false;
  bool pedantic = false;
  std::string user;
  std::string pass;
  bool tls_required = false;
  bool headers = false;  ///< takes HMSG
  std::string name;      ///< the server id, not its name
  std::string cluster;
  bool cluster_dynamic = false;  ///< `cluster` was drawn, not configured
  bool lnoc = false;             ///< takes LS+, LS- and LMSG
  bool lnocu = false;            ///< this and the next: as in route_info
  bool ln = false;
  std::string gateway;  ///< only between gateways: the name of the sender's cluster
  /// Of a data connection: the id that the receiver has given its route.
  std::uint64_t data_of_route = 0;

  // Only read: each shows that the connection is for another port.
  std::string lang;     ///< a client's
  std::string account;  ///< a client's, which wants this account

  static void fields(auto& self, auto& of) {
    of.add("echo", self.echo);
    of.add("verbose", self.verbose);
    of.add("pedantic", self.pedantic);
    of.add_if_set("user", self.user);
    of.add_if_set("pass", self.pass);
    of.add("tls_required", self.tls_required);
    of.add("headers", self.headers);
    of.add("name", self.name);
    of.add("cluster", self.cluster);
    of.add_if_set("cluster_dynamic", self.cluster_dynamic);
    of.add_if_set("lnoc", self.lnoc);
    of.add_if_set("lnocu", self.lnocu);
    of.add_if_set("ln", self.ln);
    of.add_if_set("gateway", self.gateway);
    of.add_if_set("wirebird_route", self.data_of_route);
    of.read_only("lang", self.lang);
    of.read_only("account", self.account);
  }
};

/// The text between `CONNECT ` and the line end. An empty `user` or `pass` is left out.
[[nodiscard]] std::string to_json(const route_connect&);

[[nodiscard]] std::string connect_line(const route_connect&);

/// Reads into a new `connect`; unknown keys are ignored. returns: false for malformed text or a
/// wrong type (such a CONNECT closes the route silently).
[[nodiscard]] bool read_connect(std::string_view json, route_connect& connect);

}  // namespace wirebird::protocol
