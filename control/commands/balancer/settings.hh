#pragma once

#include "control/commands/command_line.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::commands {

/// The listeners of a balancer, as options name them.
inline constexpr std::array<std::string_view, 4> balancer_listeners{"clients", "websocket",
                                                                    "gateway", "monitoring"};

/// Passes while a server can serve core clients, whatever the state of JetStream. nats-server knows
/// only the second parameter.
inline constexpr const char* core_health_check = "/healthz?core-only=true&js-server-only=true";

/// What the configuration of a balancer says besides the servers.
struct balancer_settings {
  std::string bind = "*";
  std::uint16_t port = 4222;
  std::optional<std::uint16_t> http_port{};  ///< 0: monitoring is not balanced
  std::uint16_t gateway_port = 0;            ///< of the balancer and of every HTTP gateway; 0: none
  std::uint16_t websocket_port = 0;          ///< likewise
  std::vector<std::string> monitor_allow{};  ///< networks; empty: all
  std::string check = core_health_check;     ///< the endpoint that HAProxy asks of each server
  bool round_robin = false;                  ///< false: least connections
  bool proxy_protocol = false;               ///< for NATS clients
  std::vector<std::string> proxy_protocol_for{};  ///< further listeners
  std::string advertise{};  ///< `host[:port]` at which clients reach the balancer; empty: unknown
  std::vector<std::string> tls{};  ///< listeners at which the balancer terminates TLS
  std::string tls_cert{}, tls_key{};
  std::optional<int> drain_seconds{};  ///< 0: no limit of any kind
  std::optional<std::string> user{};   ///< empty: the balancer's own default
  std::string group{};
  std::string section{};  ///< empty: a whole file
  std::vector<std::string> nginx_modules{};
  bool checks_use_tls = false;  ///< the monitoring ports serve HTTPS

  void add_to(command_line&);
  /// Checks what was parsed, and fills in the defaults that depend on the program.
  /// `program`: `haproxy`, `nginx`, or empty for another format. Throws a failure.
  void complete(std::string_view program);
};

/// The value of an option for which it matters whether it was given.
template <typename Value>
[[nodiscard]] auto* optional_value_of(std::optional<Value>& into, const char* name) {
  return boost::program_options::value<Value>()->value_name(name)->notifier(
      [&into](const Value& given) { into = given; });
}

}  // namespace wirebird::commands
