#include "control/commands/balancer/render.hh"

#include "control/commands/balancer/template.hh"
#include "control/commands/balancer/templates.hh"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace wirebird::commands {

using control::host_port;
using control::server_entry;

namespace {

std::string harmless(std::string text) {
  for (char& letter : text) {
    const bool is_fine = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                         (letter >= '0' && letter <= '9') || letter == '.' || letter == '-';
    if (!is_fine) letter = '_';
  }
  return text;
}

/// returns: port 0 for what is no `host:port` with a harmless host.
host_port harmless_address(const std::string& text) {
  const host_port said = host_port::parse(text);
  const bool is_fine = (said.is_address() && said.host.find('\0') == said.host.npos) ||
                       (!said.host.empty() && harmless(said.host) == said.host);
  return is_fine ? said : host_port();
}

std::string port_text(std::uint16_t port) {
  return port == 0 ? "" : std::to_string(port);
}

std::string flag_text(bool is_set) {
  return is_set ? "yes" : "";
}

template_data settings_data(const balancer_settings& from) {
  const bool is_bare_ipv6 = from.bind.find(':') != std::string::npos && !from.bind.starts_with('[');
  const auto has = [](const std::vector<std::string>& listeners, std::string_view name) {
    return flag_text(std::ranges::find(listeners, name) != listeners.end());
  };
  template_data made{
      .texts = {{"bind", from.bind},
                {"bind_host", is_bare_ipv6 ? "[" + from.bind + "]" : from.bind},
                {"is_dual_stack", flag_text(from.bind == "::")},
                {"port", port_text(from.port)},
                {"http_port", port_text(from.http_port.value_or(0))},
                {"gateway_port", port_text(from.gateway_port)},
                {"websocket_port", port_text(from.websocket_port)},
                {"check", from.check},
                {"checks_use_tls", flag_text(from.checks_use_tls)},
                {"round_robin", flag_text(from.round_robin)},
                {"proxy_protocol", flag_text(from.proxy_protocol)},
                {"websocket_proxy_protocol", has(from.proxy_protocol_for, "websocket")},
                {"gateway_proxy_protocol", has(from.proxy_protocol_for, "gateway")},
                {"monitoring_proxy_protocol", has(from.proxy_protocol_for, "monitoring")},
                {"needs_trust", flag_text(!from.proxy_protocol_for.empty())},
                {"advertise", from.advertise},
                {"limits_monitoring", flag_text(!from.monitor_allow.empty())},
                {"tls_cert", from.tls_cert},
                {"tls_key", from.tls_key.empty() ? from.tls_cert : from.tls_key},
                {"drain", from.drain_seconds > 0 ? std::to_string(*from.drain_seconds) : ""},
                {"limits_reloads", flag_text(!from.drain_seconds)},
                {"user", from.user.value_or("")},
                {"group", from.group},
                {"section", from.section},
                {"is_http_section", flag_text(from.section == "http")}},
      .lists = {{"monitor_allow", {}}, {"nginx_modules", {}}}};
  for (const std::string_view each : balancer_listeners)
    made.texts[std::string(each) + "_tls"] = has(from.tls, each);
  for (const std::string& each : from.monitor_allow)
    made.lists["monitor_allow"].push_back({.texts = {{"network", each}}});
  for (const std::string& each : from.nginx_modules)
    made.lists["nginx_modules"].push_back({.texts = {{"path", each}}});
  return made;
}

std::vector<template_data> tags_data(const server_entry& of) {
  std::vector<template_data> tags;
  for (const std::string& each : of.tags) tags.push_back({.texts = {{"tag", harmless(each)}}});
  return tags;
}

template_data node_data(const server_entry& one, const host_port& client, std::string name) {
  const host_port monitor = harmless_address(one.monitor);
  template_data made{
      .texts = {{"name", std::move(name)},
                {"id", harmless(one.id)},
                {"version", harmless(one.version)},
                {"client", client.text()},
                {"client_host", client.host},
                {"client_port", port_text(client.port)},
                {"monitor", monitor.port == 0 ? "" : monitor.text()},
                {"monitor_host", monitor.host},
                {"monitor_port", port_text(monitor.port)},
                {"has_monitor_host", flag_text(monitor.port != 0 && monitor.host != client.host)}}};
  made.lists["tags"] = tags_data(one);
  return made;
}

void add_services(const std::vector<server_entry>& entries, template_data& to) {
  std::map<std::string, std::vector<template_data>> by_name;
  for (const server_entry& each : entries) {
    // A name that the balancer cannot look up would make it refuse the whole file.
    const host_port http = harmless_address(each.http);
    if (http.port == 0 || !http.is_address() || each.name.empty()) continue;
    by_name[harmless(each.name)].push_back({.texts = {{"id", harmless(each.id)},
                                                      {"version", harmless(each.version)},
                                                      {"address", http.text()},
                                                      {"host", http.host},
                                                      {"port", port_text(http.port)}},
                                            .lists = {{"tags", tags_data(each)}}});
  }
  to.lists.try_emplace("service.*");
  std::vector<template_data>& listed = to.lists["services"];
  for (const auto& [name, instances] : by_name) {
    listed.push_back({.texts = {{"name", name}, {"count", std::to_string(instances.size())}},
                      .lists = {{"instances", instances}}});
    to.lists["service." + name] = instances;
  }
}

/// The same tier gives the same file, and so no reload.
void sort_entries(std::vector<server_entry>& all) {
  std::ranges::sort(all, {}, [](const server_entry& one) {
    return std::tie(one.name, one.client, one.http, one.id);
  });
}

}  // namespace

bool shows_services(std::string_view text) {
  return text.find("{{/service") != text.npos;
}

bool shows_nodes(std::string_view text) {
  return text.find("{{#nodes}}") != text.npos;
}

std::size_t count_nodes(const std::vector<server_entry>& entries) {
  return static_cast<std::size_t>(std::ranges::count_if(
      entries, [](const server_entry& one) { return harmless_address(one.client).port != 0; }));
}

std::string_view template_for(std::string_view program) {
  return program == "haproxy" ? haproxy_template : program == "nginx" ? nginx_template : "";
}

std::string render_balancer(std::string_view text, const balancer_settings& settings,
                            std::vector<server_entry> servers) {
  sort_entries(servers);
  template_data all = settings_data(settings);
  add_services(servers, all);
  std::vector<template_data>& nodes = all.lists["nodes"];
  std::set<std::string> names;
  bool are_monitored = !servers.empty();
  for (const server_entry& each : servers) {
    const host_port client = harmless_address(each.client);
    if (client.port == 0) continue;
    const std::string wanted = harmless(each.name.empty() ? each.id : each.name);
    std::string name = wanted;
    for (int number = 2; !names.insert(name).second; ++number)
      name = wanted + "_" + std::to_string(number);
    nodes.push_back(node_data(each, client, std::move(name)));
    const auto address_with = [&client](std::uint16_t port) {
      return port == 0 ? "" : host_port{client.host, port}.text();
    };
    nodes.back().texts["gateway"] = address_with(settings.gateway_port);
    nodes.back().texts["websocket"] = address_with(settings.websocket_port);
    are_monitored = are_monitored && !nodes.back().texts["monitor"].empty();
  }
  all.texts["count"] = std::to_string(nodes.size());
  all.texts["are_monitored"] = flag_text(are_monitored && !nodes.empty());
  return fill_in(text, all);
}

std::string render_json(std::vector<server_entry> entries) {
  sort_entries(entries);
  std::string nodes, instances;
  for (const server_entry& each : entries) {
    std::string& list = each.http.empty() ? nodes : instances;
    list.append(list.empty() ? "" : ",").append(each.to_json());
  }
  return R"({"nodes":[)" + nodes + R"(],"services":[)" + instances + "]}\n";
}

}  // namespace wirebird::commands
