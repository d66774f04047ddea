#include "control/config/rows/address.hh"

#include "control/config/rows/types.hh"
#include "protocol/url.hh"

#include <algorithm>

namespace wirebird::config {

std::optional<listen_at> read_address(reading& to, const entry& one) {
  const position& where = one.content.where;
  if (const auto* port = one.content.as<std::int64_t>()) return listen_at{std::nullopt, *port};
  const auto* text = one.content.as<std::string>();
  if (text == nullptr) {
    to.error(where, "expected port or host:port, got " + std::string(type_name(one.content)));
    return std::nullopt;
  }
  const auto said = protocol::split_authority(*text);
  if (!said.error.empty() || !said.port) {
    to.error(where, "could not parse address string " + quoted(*text));
    return std::nullopt;
  }
  const auto port = parse_number<std::int64_t>(*said.port);
  if (!port) {
    to.error(where, "could not parse port " + quoted(*said.port));
    return std::nullopt;
  }
  return listen_at{std::string(said.host), *port};
}

void store_optional_port(reading& to, const entry& one, std::int64_t port,
                         std::optional<std::uint16_t>& field) {
  field.reset();
  if (port == 0) return;
  std::uint16_t number = 0;
  store_port(to, one, port, number);
  field = number;
}

void read_optional_port(reading& to, const entry& one, std::optional<std::uint16_t>& field) {
  if (const auto port = to.integer(one.content)) store_optional_port(to, one, *port, field);
}

void read_listen(reading& to, const entry& one, listener_options& into) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host) into.host = *address->host;
  store_optional_port(to, one, address->port, into.port);
}

void read_monitor_address(reading& to, const entry& one, std::optional<std::uint16_t>& field) {
  const auto address = read_address(to, one);
  if (!address) return;
  if (address->host) to.into.monitor.host = *address->host;
  store_optional_port(to, one, address->port, field);
}

value optional_port_value(std::optional<std::uint16_t> listens) {
  return value{!listens ? 0 : *listens == 0 ? std::int64_t{-1} : std::int64_t{*listens}};
}

std::string join_address(const std::string& host, std::uint16_t port) {
  if (port != 0) return protocol::join_host_port(host, port);
  const std::string text = protocol::join_host_port(host, 0);
  return text.substr(0, text.size() - 1) + "-1";
}

void read_endpoint(reading& to, const entry& one, const std::string& name,
                   std::optional<endpoint>& into) {
  const auto text = to.text(one.content);
  if (!text) return;
  const auto said = protocol::split_authority(*text);
  const auto address = parse_ip(said.host.empty() ? "0.0.0.0" : said.host);
  const auto port = parse_number<std::uint16_t>(said.port.value_or(""));
  if (said.error.empty() && address && port > 0)
    into = endpoint{*address, *port};
  else
    to.error(one.content.where, name + " " + quoted(*text) + " is not of the form ADDRESS:PORT");
}

void read_web_origins(reading& to, const entry& one, std::vector<std::string>& origins) {
  // A path or a wildcard in an origin would never match what a browser sends.
  const auto is_origin = [](std::string_view text) {
    const protocol::url_parts parts = protocol::split_url(text);
    return !parts.scheme.value_or("").empty() && !parts.login && parts.rest.empty() &&
           !parts.authority.empty() && parts.authority.find_first_of("* ") == text.npos;
  };
  origins.clear();
  for (const value& each : elements_of(one.content)) {
    const auto text = to.text(each);
    if (!text) continue;
    for (std::string& origin :
         each.where.file == nullptr ? split(*text, ',') : std::vector{*text}) {
      if (origin != "*" && !is_origin(origin))
        to.error(each.where, one.key + ": entry " + std::to_string(origins.size() + 1) +
                                 " is neither * nor of the form SCHEME://HOST[:PORT]");
      origins.push_back(std::move(origin));
    }
  }
}

std::vector<std::string> read_networks(reading& to, const entry& one, const std::string& name,
                                       const std::string& right) {
  std::vector<std::string> networks;
  const auto add = [&](const position& where, const std::string& network) {
    if (parse_interface_address(network) || parse_ip(network))
      networks.push_back(network);
    else
      to.error(where, name + " " + quoted(network) + " is not of the form ADDRESS/LENGTH");
  };
  if (const auto* list = one.content.as<array>()) {
    if (list->empty())
      to.error(one.content.where, name + " is empty: leave it out to let every address " + right);
    for (const value& each : *list)
      if (const auto text = to.text(each)) add(each.where, *text);
  } else if (const auto text = to.text(one.content)) {
    for (const std::string& each : split(*text, ',')) add(one.content.where, each);
  }
  return networks;
}

}  // namespace wirebird::config
