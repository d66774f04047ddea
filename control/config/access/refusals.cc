#include "control/config/access/refusals.hh"

#include "control/config/access/protection.hh"
#include "control/config/refusal.hh"
#include "control/config/rows/address.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <optional>

namespace wirebird::config {

namespace {

bool is_open_to_strangers(const protected_listener& one) {
  return one.address != nullptr && one.by.anonymous == anonymous_access::full &&
         !one.by.certificate && one.address->allow_networks.empty() &&
         !is_loopback_host(one.address->host);
}

cure firewall_cure(const std::string& block) {
  return {
      "Or name the networks of your servers with this flag; use 0.0.0.0/0,::/0 if a firewall "
      "guards the port:",
      "--" + block + "_allow_networks 10.0.0.0/8"};
}

std::string open_port_refusal(const protected_listener& one) {
  const listener_options& at = *one.address;
  const std::string block = one.name, address = join_address(at.host, at.port.value_or(0));
  const std::string port = address.substr(address.rfind(':'));
  const std::string danger = "Clients need a login, but anybody who connects to the " + block +
                             " port " + address + " gets their messages without one.";
  const std::string login = R"(authorization { user: )" +
                            std::string(block == "cluster" ? "route" : block) +
                            R"(, password: "SECRET" })";
  if (block == "cluster" && at.place.empty())
    return refusal_text(
        "--cluster: ", danger,
        {{"Give every server these flags, with your own password and hosts:",
          "--cluster nats://route:SECRET@" + address + " --routes nats://route:SECRET@HOST1" +
              port + ",nats://route:SECRET@HOST2" + port},
         firewall_cure(block)});
  if (block == "cluster")
    return refusal_text(at.place, danger,
                        {{"Write this into the block cluster of every server, with your own "
                          "password and all hosts:",
                          login + "\nroutes: [\"nats://route:SECRET@HOST1" + port +
                              "\", \"nats://route:SECRET@HOST2" + port + "\"]"},
                         firewall_cure(block)});
  if (block == "gateway")
    return refusal_text(
        at.place, danger,
        {{"Write this into the block gateway of every server, with your own password:", login},
         {"Put the login into each URL of the list gateways too:",
          "url: \"nats://gateway:SECRET@HOST" + port + "\""},
         firewall_cure(block)});
  return refusal_text(at.place, danger,
                      {{"Write this into the block " + block + ", with your own password:", login},
                       {"Or name the networks that may connect without a login:",
                        R"(allow_networks: ["10.0.0.0/8"])"}});
}

void refuse_public_authorities(reading& to, const std::optional<tls_block>& block,
                               const protection& by, const std::string& listener) {
  if (!block || !by.admits_any_certificate || !block->ca_file.empty()) return;
  const std::string danger = "The " + listener +
                             " port admits everybody who has a certificate from any public "
                             "authority, because tls has no ca_file.";
  to.refusals.push_back(
      block->place.empty()
          ? refusal_text("--tlsverify: ", danger,
                         {{"Name the authority of your own certificates:", "--tlscacert ca.pem"}})
          : refusal_text(block->place, danger,
                         {{"Name the authority of your own certificates in that block tls:",
                           R"(ca_file: "ca.pem")"}}));
}

void refuse_cookies_of_any_origin(reading& to) {
  const websocket_options& web = to.into.websocket;
  const bool takes_cookie = !web.user_cookie.empty() || !web.pass_cookie.empty() ||
                            !web.token_cookie.empty() || !web.jwt_cookie.empty();
  if (!web.port || !takes_cookie || web.same_origin || !web.allowed_origins.empty()) return;
  to.refusals.push_back(refusal_text(
      web.place,
      "Any web page that your users visit can log in as them, because websocket takes a login "
      "cookie from every origin.",
      {{"List your own pages in the block websocket:",
        R"(allowed_origins: ["https://app.example"])"},
       {"Or, if they come from the same host and port:", "same_origin: true"}}));
}

void refuse_pins_without_tls(reading& to) {
  const operator_options& mode = to.into.operators;
  if (mode.tls.pins.empty() || mode.resolver.kind != resolver_kind::url ||
      protocol::parse_url(mode.resolver.url).scheme == "https")
    return;
  const auto option = std::ranges::find_if(
      to.file, [](const entry& one) { return is_named("resolver_tls", one.key); });
  to.refuse(
      option == to.file.end() ? position() : option->content.where,
      "The pins of resolver_tls protect nothing, because the resolver is reached without TLS.",
      {{"Delete pinned_certs, or reach the account server over TLS:",
        R"x(resolver: URL("https://HOST/jwt/v1/accounts/"))x"}});
}

void refuse_reserved_cluster_name(reading& to) {
  const options& run = to.into;
  if (run.cluster.name != "_") return;
  to.refusals.push_back(refusal_text(
      run.gateways.is_on() ? run.gateways.place : run.cluster.place,
      "The cluster name is reserved: nats-server uses \"_\" for messages that have no origin.",
      {{"Give the cluster another name:", "name: production"}}));
}

}  // namespace

void refuse_unsafe_combinations(reading& to) {
  const options& run = to.into;
  refuse_public_authorities(to, run.tls, protection_of_clients(run), "client");
  for (const protected_listener& each : other_listeners(run))
    if (each.address != nullptr)
      refuse_public_authorities(to, each.address->tls, each.by, each.name);
  refuse_cookies_of_any_origin(to);
  refuse_pins_without_tls(to);
  refuse_reserved_cluster_name(to);
}

std::vector<open_port> open_ports(const options& run) {
  std::vector<open_port> found;
  if (!protection_of_clients(run).admits_nobody_unknown()) return found;
  for (const protected_listener& each : other_listeners(run))
    if (is_open_to_strangers(each)) found.push_back({each.name, open_port_refusal(each)});
  return found;
}

bool admits_strangers(const options& run, std::string_view block) {
  return std::ranges::any_of(other_listeners(run), [block](const protected_listener& each) {
    return each.name == block && is_open_to_strangers(each);
  });
}

}  // namespace wirebird::config
