#pragma once

#include "protocol/route/info.hh"
#include "protocol/server_info.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The handshake of a leaf connection (README.md).
namespace wirebird::protocol {

inline constexpr std::uint16_t default_leaf_port = 7422;

/// What the accepting server says: first about itself, after the login with `connect_info`, and
/// later whenever the URLs change. A missing field has its default.
struct leaf_info {
  std::string server_id;
  std::string server_name;
  std::string version;
  int proto = 0;  ///< see tracing_route_proto
  std::string git_commit;
  std::string go;
  std::string host;
  std::uint16_t port = 0;
  bool headers = false;
  bool auth_required = false;
  bool tls_required = false;
  bool tls_verify = false;
  std::int64_t max_payload = 0;
  bool jetstream = false;
  std::uint64_t client_id = 0;
  std::string nonce;
  std::string cluster;
  std::string domain;
  std::string compression;
  bool info_on_connect = false;  ///< an INFO with `connect_info` will confirm the login
  std::vector<std::string> leafnode_urls;
  std::vector<std::string> ws_connect_urls;
  bool connect_info = false;
  std::string remote_account;  ///< the sender's
  subject_rules import_rules;  ///< what the leaf node may subscribe to
  subject_rules export_rules;  ///< what it may publish to
  bool back_pressure = false;  ///< the sender offers that its publishers wait (FLOW.md)

  static void fields(auto& self, auto& of) {
    name_server(self, of);
    of.add("max_payload", self.max_payload);
    of.add_if_set("jetstream", self.jetstream);
    of.add_if_set("client_id", self.client_id);
    of.add_if_set("nonce", self.nonce);
    of.add_if_set("cluster", self.cluster);
    of.add_if_set("domain", self.domain);
    of.add_if_set("compression", self.compression);
    of.add_if_set("info_on_connect", self.info_on_connect);
    of.add_if_set("leafnode_urls", self.leafnode_urls);
    of.add_if_set("ws_connect_urls", self.ws_connect_urls);
    of.add_if_set("connect_info", self.connect_info);
    of.add_if_set("remote_account", self.remote_account);
    of.add_if_set("import", self.import_rules);
    of.add_if_set("export", self.export_rules);
    of.add_if_set("wirebird_back_pressure", self.back_pressure);
    of.write_only("wirebird_checks_envelopes", self.connect_info);  // 0.8.0 reads it
  }
};

/// What the dialling server says.
struct leaf_connect {
  std::string version;
  std::string nkey;
  std::string jwt;
  std::string sig;
  std::string proxy_sig;
  std::string user;
  std::string pass;
  std::string auth_token;
  std::string server_id;
  std::string domain;
  std::string name;
  bool is_hub = false;  ///< the roles are swapped
  std::string cluster;  ///< without a cluster, its name
  bool headers = false;
  bool jetstream = false;
  std::vector<std::string> deny_pub;  ///< subjects that it does not want
  bool isolate = false;               ///< it wants no interest of other leaf nodes
  std::string compress_mode;
  std::string remote_account;  ///< the sender's
  int protocol = 0;            ///< see tracing_route_proto
  bool back_pressure = false;  ///< the sender offers that its publishers wait (FLOW.md)

  // Only read: each shows that the connection is for another port.
  std::string lang;
  std::string gateway;

  static void fields(auto& self, auto& of) {
    of.add_if_set("version", self.version);
    of.add_if_set("nkey", self.nkey);
    of.add_if_set("jwt", self.jwt);
    of.add_if_set("sig", self.sig);
    of.add_if_set("proxy_sig", self.proxy_sig);
    of.add_if_set("user", self.user);
    of.add_if_set("pass", self.pass);
    of.add_if_set("auth_token", self.auth_token);
    of.add_if_set("server_id", self.server_id);
    of.add_if_set("domain", self.domain);
    of.add_if_set("name", self.name);
    of.add_if_set("is_hub", self.is_hub);
    of.add_if_set("cluster", self.cluster);
    of.add_if_set("headers", self.headers);
    of.add_if_set("jetstream", self.jetstream);
    of.add_if_set("deny_pub", self.deny_pub);
    of.add_if_set("isolate", self.isolate);
    of.add_if_set("compress_mode", self.compress_mode);
    of.add_if_set("remote_account", self.remote_account);
    of.add_if_set("protocol", self.protocol);
    of.add_if_set("wirebird_back_pressure", self.back_pressure);
    of.write_only("wirebird_checks_envelopes", true);  // 0.8.0 reads it
    of.read_only("lang", self.lang);
    of.read_only("gateway", self.gateway);
  }
};

/// The text between the verb and the line end.
[[nodiscard]] std::string to_json(const leaf_info&);
[[nodiscard]] std::string to_json(const leaf_connect&);
/// Reads into a new object; unknown keys are ignored. returns: false for malformed text or a wrong
/// type.
[[nodiscard]] bool read_info(std::string_view json, leaf_info&);
[[nodiscard]] bool read_connect(std::string_view json, leaf_connect&);

/// returns: the numbers of a version such as `2.10.4`, `v2.10.4` or `2.11.0-RC.1`.
[[nodiscard]] std::optional<std::array<unsigned, 3>> read_version(std::string_view) noexcept;

}  // namespace wirebird::protocol
