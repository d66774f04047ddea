#include "control/commands/balancer/node_addresses.hh"

#include "client/failure.hh"
#include "client/port_probe.hh"
#include "control/commands/command_line.hh"
#include "protocol/json_access.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <map>

#include <boost/json/parse.hpp>

namespace wirebird::commands {

namespace {

using control::host_port;

/// For connecting and INFO together. A listener that waits for TLS or a PROXY header uses it up.
constexpr std::chrono::seconds greeting_wait_max{2};
/// A host may announce an address for each of its containers.
constexpr std::size_t announced_addresses_max = 16;

struct address_candidate {
  host_port address;
  bool needs_id = false;  ///< it may belong to any node, so that an anonymous answer is not enough
};

/// What was found at an address.
struct contact {
  std::string server_id{};  ///< empty if the server does not say it
  std::string error{};
};

void add_candidate(std::vector<address_candidate>& to, host_port address, bool needs_id = false) {
  if (address.port != 0 && !address.is_unspecified() &&
      std::ranges::count(to, address, &address_candidate::address) == 0)
    to.push_back({std::move(address), needs_id});
}

std::vector<host_port> connect_urls_in(const boost::json::value& of) {
  std::vector<host_port> all;
  for (const boost::json::value& each : list_at(of, "/connect_urls"))
    if (each.is_string()) all.push_back(host_port::parse(each.get_string()));
  return all;
}

std::string server_id_in(std::string_view json) {
  return text_at(json_or_null(json), "/server_id");
}

/// returns: the first line from the port; nothing if it accepts and stays silent. Throws otherwise.
std::optional<std::string> greeting_at(const client::server_url& to) {
  const auto end = client::clock::now() + greeting_wait_max;
  client::port_probe probe(to);
  for (client::wait_set events;; events.sleep(end)) {
    const bool is_late = client::clock::now() >= end;
    if (auto line = probe.poll()) return line;
    if (is_late && probe.has_connected()) return std::nullopt;
    if (is_late)
      throw client::failure(client::cause::timeout, to.text() + ": timeout while connecting");
    events.clear();
    probe.prepare_wait(events);
  }
}

contact contact_client_port(const host_port& at) {
  constexpr std::string_view verb = "INFO ";
  client::server_url url{.host = at.host, .port = std::to_string(at.port)};
  contact attempt;
  try {
    for (const std::string& address : client::look_up(url)) try {
        url.address = address;
        const std::string line = greeting_at(url).value_or("");
        if (line.starts_with(verb)) return {.server_id = server_id_in(line.substr(verb.size()))};
        return {.error = line.empty() ? "" : at.text() + " does not speak NATS"};
      } catch (const client::failure& why) {
        attempt.error = why.what();
      }
  } catch (const client::failure& why) {
    attempt.error = why.what();
  }
  return attempt;
}

/// Unlike /varz, this endpoint does not wait for a storage engine.
contact contact_monitoring_port(const control::http_endpoint& at, const tls_files& tls) {
  try {
    return {
        .server_id = server_id_in(
            control::http_client({at}, tls).ask(boost::beast::http::verb::get, "/routez").body)};
  } catch (const std::runtime_error& why) {
    return {.error = why.what()};
  }
}

/// returns: the first candidate at which the node answers, or else the first of all, with a
/// warning.
host_port choose_address(const node_report& node, const std::vector<address_candidate>& candidates,
                         const std::string& purpose, std::vector<std::string>& warnings,
                         auto try_address) {
  std::string first_error;
  for (const address_candidate& each : candidates) {
    const contact found = try_address(each.address);
    if (found.error.empty() && found.server_id == node.id) return each.address;
    if (found.error.empty() && found.server_id.empty() && !each.needs_id) return each.address;
    if (first_error.empty())
      first_error =
          found.error.empty() ? each.address.text() + " belongs to another server" : found.error;
  }
  warnings.push_back(terminal_text("cannot reach the " + purpose + " port of " +
                                   (node.name.empty() ? node.id : node.name) + ": " + first_error));
  return candidates.empty() ? host_port() : candidates.front().address;
}

/// returns: null unless the entry is a Wirebird server that may show the node to us.
boost::json::value varz_through_entry(const address_search& search, const std::string& id) {
  if (json_at(search.entry_varz, "/wirebird").is_null()) return nullptr;
  try {
    const auto answer = control::http_client({search.entry}, search.tls)
                            .ask(boost::beast::http::verb::get,
                                 "/tierz?endpoint=varz&node=" + protocol::percent_encoded(id), {},
                                 std::chrono::seconds(4));
    return answer.status == 200 ? boost::json::parse(answer.body) : boost::json::value();
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

std::vector<address_candidate> client_candidates(const node_report& node,
                                                 const boost::json::value& varz,
                                                 std::uint16_t entry_port) {
  // Only Wirebird says where it listens. `host` and `port` of /varz are what a server advertises.
  const boost::json::value& own = json_at(varz, "/wirebird");
  host_port listener{text_at(own, "/listen_host"), number_at<std::uint16_t>(own, "/listen_port")};
  if (listener.port == 0 && !node.announced.empty()) listener.port = node.announced.front().port;
  if (listener.port == 0) listener.port = number_at<std::uint16_t>(varz, "/port");
  if (listener.port == 0) listener.port = entry_port;
  std::vector<address_candidate> all;
  // A node that listens on every interface announces them all, in no useful order.
  if (node.announced.size() == 1) add_candidate(all, node.announced.front());
  if (!node.is_entry) add_candidate(all, listener);
  add_candidate(all, {node.seen_host, listener.port});
  add_candidate(all, listener);
  for (const host_port& each : node.announced) add_candidate(all, each);
  for (const std::string& host :
       {node.seen_host, text_at(varz, "/host"), text_at(varz, "/http_host")})
    for (const std::uint16_t port : {listener.port, entry_port})
      add_candidate(all, {host, port}, true);
  for (const host_port& each : node.unattributed) add_candidate(all, each, true);
  return all;
}

}  // namespace

std::vector<node_report> reported_nodes(const std::string& entry_host,
                                        const boost::json::value& varz,
                                        const boost::json::value& routez) {
  std::vector<node_report> all{{.id = text_at(varz, "/server_id"),
                                .name = text_at(varz, "/server_name"),
                                .seen_host = entry_host,
                                .is_entry = true}};
  std::map<host_port, int> announcers;
  bool is_attributed = true;
  for (const boost::json::value& route : list_at(routez, "/routes")) {
    const boost::json::value& own = json_at(route, "/wirebird");
    const boost::json::value& more = own.is_null() ? route : own;  // newer nats-servers
    const std::string id = text_at(route, "/remote_id");
    if (std::ranges::count(all, id, &node_report::id) > 0) continue;  // a pool of routes
    all.push_back({.id = id,
                   .name = text_at(more, "/remote_name"),
                   .seen_host = text_at(route, "/ip"),
                   .announced = connect_urls_in(more),
                   .is_leaving = flag_at(more, "/is_leaving")});
    is_attributed = is_attributed && !json_at(more, "/connect_urls").is_null();
    for (const host_port& each : all.back().announced) ++announcers[each];
  }
  // /varz lists the entry's own addresses, and then each address of its peers once.
  const std::vector<host_port> listed = connect_urls_in(varz);
  for (const host_port& each : listed)
    if (is_attributed && std::ranges::count(listed, each) > (announcers.contains(each) ? 1 : 0))
      all.front().announced.push_back(each);
  for (const host_port& each : all.front().announced) ++announcers[each];
  for (node_report& node : all) {
    std::erase_if(node.announced, [&](const host_port& each) { return announcers[each] > 1; });
    node.announced.resize(std::min(node.announced.size(), announced_addresses_max));
    if (!is_attributed) node.unattributed = listed;
  }
  return all;
}

node_addresses address_search::find(const node_report& node) const {
  const boost::json::value varz = node.is_entry ? entry_varz : varz_through_entry(*this, node.id);
  const auto listen_port = number_at<std::uint16_t>(entry_varz, "/wirebird/listen_port");
  const std::vector<address_candidate> clients = client_candidates(
      node, varz, listen_port != 0 ? listen_port : number_at<std::uint16_t>(entry_varz, "/port"));
  node_addresses addresses{.client = clients.empty() ? host_port() : clients.front().address};
  if (wants_clients)
    addresses.client =
        choose_address(node, clients, "client", addresses.warnings, contact_client_port);

  std::vector<address_candidate> monitors;
  const auto own_port =
      number_at<std::uint16_t>(varz, entry.is_secure ? "/https_port" : "/http_port");
  for (const std::string& host : {addresses.client.host, node.seen_host})
    for (const std::uint16_t port : {own_port, entry.port}) add_candidate(monitors, {host, port});
  add_candidate(monitors, {text_at(varz, "/http_host"), own_port}, true);
  for (const address_candidate& each : clients)
    add_candidate(monitors, {each.address.host, entry.port}, true);
  const auto try_monitoring = [&](const host_port& at) {
    const bool is_known =
        node.is_entry ? entry.at(at) == entry : !wants_clients && varz.is_object();
    return is_known ? contact{.server_id = node.id} : contact_monitoring_port(entry.at(at), tls);
  };
  if (node.is_entry && !wants_clients)
    addresses.monitor = static_cast<const host_port&>(entry);
  else
    addresses.monitor =
        choose_address(node, monitors, "monitoring", addresses.warnings, try_monitoring);
  return addresses;
}

}  // namespace wirebird::commands
