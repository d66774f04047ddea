#include "control/commands/balancer/settings.hh"

#include <algorithm>
#include <span>
#include <sstream>
#include <utility>

#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

namespace wirebird::commands {

namespace {

/// Just below the largest time that HAProxy takes, which is 2^31 ms.
constexpr int drain_seconds_max = 24 * 24 * 3600;

void require_that(bool is_fine, const std::string& otherwise) {
  if (!is_fine) throw failure(otherwise, exit_usage);
}

void split_at_commas(std::vector<std::string>& list) {
  for (const std::string& each : std::exchange(list, {})) {
    std::istringstream parts(each + ',');
    for (std::string part; std::getline(parts, part, ',');) list.push_back(part);
  }
}

bool is_network(const std::string& text) {
  const bool is_ipv6 = text.find(':') != std::string::npos;
  const bool has_length = text.find('/') != std::string::npos;
  const std::string whole = has_length ? text : text + (is_ipv6 ? "/128" : "/32");
  if (text.find_first_not_of("0123456789abcdefABCDEF.:/") != std::string::npos) return false;
  boost::system::error_code error;
  if (is_ipv6)
    boost::asio::ip::make_network_v6(whole, error);
  else
    boost::asio::ip::make_network_v4(whole, error);
  return !error;
}

/// Both programs give these characters a meaning between double quotes.
void check_path(const std::string& option, const std::string& path) {
  require_that(path.find_first_of("\"\\$\r\n") == std::string::npos,
               option + " takes a path without quotes, backslashes, $ and line breaks");
}

void check_listeners(const balancer_settings& in, const std::string& option,
                     const std::vector<std::string>& named,
                     std::span<const std::string_view> possible) {
  std::string choices = option + " takes";
  for (const std::string_view each : possible)
    choices.append(each == possible.front() ? " " : ", ").append(each);
  for (const std::string& each : named) {
    require_that(std::ranges::find(possible, each) != possible.end(), choices);
    require_that(each != "websocket" || in.websocket_port != 0,
                 option + " websocket needs --websocket_port");
    require_that(each != "gateway" || in.gateway_port != 0,
                 option + " gateway needs --gateway_port");
    require_that(each != "monitoring" || in.http_port != 0,
                 option + " monitoring needs --http_port");
  }
}

void check_tls(const balancer_settings& in, std::string_view program) {
  check_listeners(in, "--tls", in.tls, balancer_listeners);
  require_that(in.tls.empty() == in.tls_cert.empty(), "--tls and --tls_cert need each other");
  require_that(in.tls_key.empty() || !in.tls.empty(), "--tls_key needs --tls");
  require_that(in.tls_key.empty() || program != "haproxy",
               "--tls_key is for nginx: HAProxy reads the key from the certificate's file, or from "
               "that name with .key appended");
  check_path("--tls_cert", in.tls_cert);
  check_path("--tls_key", in.tls_key);
}

void check_section(const balancer_settings& in, std::string_view program) {
  if (in.section.empty()) return;
  require_that(program == "haproxy" ? in.section == "proxies"
                                    : in.section == "stream" || in.section == "http",
               "--section takes proxies for HAProxy, and stream or http for nginx");
  require_that(
      !in.user && !in.drain_seconds && in.nginx_modules.empty(),
      "--user, --drain and --nginx_modules are global settings, which --section leaves out");
  require_that(in.section != "http" || (in.gateway_port != 0 && in.proxy_protocol_for.empty()),
               "--section http needs --gateway_port, and does not go with --proxy_protocol_for");
}

/// nginx gives up root for its workers by itself; HAProxy does so only if it is told a user.
void complete_user(balancer_settings& in, std::string_view program) {
  if (!in.user && program == "haproxy" && geteuid() == 0 && getpwnam("haproxy") != nullptr)
    in.user = "haproxy";
  if (!in.user) return;
  require_that(in.user->find_first_of(" \t\r\n\"'\\$#;{}") == std::string::npos,
               "--user takes the name of an account");
  const passwd* const account = getpwnam(in.user->c_str());
  const auto* const primary = account != nullptr ? getgrgid(account->pw_gid) : nullptr;
  in.group = primary != nullptr ? primary->gr_name : *in.user;
}

}  // namespace

void balancer_settings::add_to(command_line& line) {
  line.add("bind", value_of(bind, "ADDRESS"), "the balancer's address (default: all)");
  line.add("port", value_of(port, "PORT"), "for clients (default: 4222)");
  line.add("http_port", optional_value_of(http_port, "PORT"),
           "for monitoring, which bypasses the servers' monitor_allow (default: 0, none; 8222 with "
           "--monitor_allow or --template)");
  line.add("monitor_allow", value_of(monitor_allow, "NETWORKS")->composing(),
           "who may use that port, such as 10.0.0.0/8,127.0.0.1 (default: all)");
  line.add("websocket_port", value_of(websocket_port, "PORT"),
           "balance the WebSocket listeners, too, which all have this port");
  line.add("gateway_port", value_of(gateway_port, "PORT"),
           "balance the HTTP gateways, too, which all have this port");
  line.add("check", value_of(check, "PAGE"),
           "what HAProxy asks of each server (default: whether it can serve core clients; "
           "/healthz also requires JetStream; /varz misses lame duck mode)");
  line.add("round_robin", round_robin, "servers in turn, not by least connections");
  line.add("proxy_protocol", proxy_protocol,
           "tell the servers the addresses of clients; they need the same option");
  line.add("proxy_protocol_for", value_of(proxy_protocol_for, "LISTENERS")->composing(),
           "the same for some of websocket, gateway, monitoring");
  line.add("advertise", value_of(advertise, "HOST[:PORT]"),
           "where clients reach the balancer: the file says what servers need for that");
  line.add("tls", value_of(tls, "LISTENERS")->composing(),
           "terminate TLS for some of clients, websocket, gateway, monitoring (default: TLS passes "
           "through); NATS clients then have to begin with the handshake");
  line.add("tls_cert", value_of(tls_cert, "FILE"), "the balancer's certificate and key, in PEM");
  line.add("tls_key", value_of(tls_key, "FILE"), "nginx: the key, if it is in another file");
  line.add_whole_seconds(
      "drain", [this](int seconds) { drain_seconds = seconds; },
      "close the connections of the old process so long after a reload; 0: never (default: "
      "HAProxy after 100 reloads, nginx never)");
  line.add(
      "user", optional_value_of(user, "NAME"),
      "account of the balancer; '': unchanged (default for HAProxy if root runs this: haproxy)");
  line.add("section", value_of(section, "NAME"),
           "only a part for an existing configuration: proxies (HAProxy), stream or http (nginx)");
  line.add("nginx_modules", value_of(nginx_modules, "PATTERN")->composing(),
           "files that load the stream module (default: those of Debian, Red Hat and Alpine)");
}

void balancer_settings::complete(std::string_view program) {
  for (auto* const list : {&monitor_allow, &proxy_protocol_for, &tls}) split_at_commas(*list);
  for (const std::string& each : monitor_allow)
    require_that(is_network(each), "--monitor_allow takes ADDRESS[/LENGTH], not '" + each + "'");
  if (!http_port)
    http_port = static_cast<std::uint16_t>(program.empty() || !monitor_allow.empty() ? 8222 : 0);
  check_listeners(*this, "--proxy_protocol_for", proxy_protocol_for,
                  std::span(balancer_listeners).subspan(1));
  check_tls(*this, program);
  check_section(*this, program);
  require_that(drain_seconds.value_or(0) >= 0 && drain_seconds.value_or(0) <= drain_seconds_max,
               "--drain takes 0 to " + std::to_string(drain_seconds_max));
  complete_user(*this, program);
  for (const std::string& each : nginx_modules) check_path("--nginx_modules", each);
  if (nginx_modules.empty())  // a pattern that matches nothing is no error
    nginx_modules = {"/etc/nginx/modules-enabled/*.conf", "/usr/share/nginx/modules/*.conf",
                     "/etc/nginx/modules/*.conf"};
}

}  // namespace wirebird::commands
