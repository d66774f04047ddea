#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

/// The members that come first in every INFO, to clients and to other servers.
void name_server(auto& self, auto& of) {
  of.add("server_id", self.server_id);
  of.add("server_name", self.server_name);
  of.add("version", self.version);
  of.add("proto", self.proto);
  of.add_if_set("git_commit", self.git_commit);
  of.add("go", self.go);
  of.add("host", self.host);
  of.add("port", self.port);
  of.add("headers", self.headers);
  of.add_if_set("auth_required", self.auth_required);
  of.add_if_set("tls_required", self.tls_required);
  of.add_if_set("tls_verify", self.tls_verify);
}

/// A server's listener for WebSocket clients. Their INFO has these members in place of the usual.
struct websocket_info {
  std::string host;
  std::uint16_t port = 0;
  bool is_secure = false;  ///< `tls_required`
  std::vector<std::string> connect_urls;
  std::string listen_host;  ///< this and the next are not in INFO: the address without `advertise`
  std::uint16_t listen_port = 0;  ///< 0: there is no listener

  [[nodiscard]] const char* scheme() const noexcept { return is_secure ? "wss" : "ws"; }
};

/// What INFO says to a client.
struct server_info {
  std::string server_id;
  std::string server_name;
  std::string version;
  int proto = 1;
  std::string git_commit;
  std::string go;
  std::string host;
  std::uint16_t port = 0;
  bool headers = true;
  bool auth_required = false;
  bool tls_required = false;
  bool tls_verify = false;
  bool tls_available = false;
  std::int64_t max_payload = 1024 * 1024;
  bool jetstream = false;
  std::uint64_t client_id = 0;
  std::string client_ip;
  std::string nonce;
  std::string cluster;
  std::string domain;
  std::vector<std::string> connect_urls;
  bool ldm = false;
  /// The server offers libwirebird a handover. The client repeats the key in an INFO of its own
  /// once it has subscribed elsewhere. The server then withdraws the client's queue members, but
  /// still delivers the messages that are under way.
  bool has_handover = false;
  bool connect_info = false;     ///< this INFO answers a CONNECT, and has the next two members
  std::string remote_account{};  ///< the client's account
  bool acc_is_sys = false;       ///< that is the system account
  std::string xkey;              ///< the public key that encrypts auth callout
  std::int64_t api_level = 0;    ///< of JetStream
  websocket_info websocket{};    ///< has no key
  std::string mqtt_host{};       ///< of the MQTT listener; has no key, like the port
  std::uint16_t mqtt_port = 0;
  // These are not in INFO. System messages show them; see server_description.hh.
  std::vector<std::string> tags{};
  std::vector<std::string> metadata{};

  static void fields(auto& self, auto& of) {
    name_server(self, of);
    of.add_if_set("tls_available", self.tls_available);
    of.add("max_payload", self.max_payload);
    of.add_if_set("jetstream", self.jetstream);
    of.add_if_set("client_id", self.client_id);
    of.add_if_set("client_ip", self.client_ip);
    of.add_if_set("nonce", self.nonce);
    of.add_if_set("cluster", self.cluster);
    of.add_if_set("domain", self.domain);
    of.add_if_set("connect_urls", self.connect_urls);
    of.add_if_set("ldm", self.ldm);
    of.add_if_set("connect_info", self.connect_info);
    of.add_if_set("remote_account", self.remote_account);
    of.add_if_set("acc_is_sys", self.acc_is_sys);
    of.add_if_set("xkey", self.xkey);
    of.add_if_set("api_lvl", self.api_level);
    of.add_if_set("wirebird_handover", self.has_handover);
  }
};

/// The whole line `INFO {json} \r\n` (the blank before CR LF is part of the protocol).
[[nodiscard]] std::string info_line(const server_info& info);

/// Reads what a server sent after INFO; unknown keys ignored. returns: false for malformed text or
/// a wrong type.
[[nodiscard]] bool read_info(std::string_view json, server_info& info);

}  // namespace wirebird::protocol
