#include "control/commands/balancer/tier.hh"

#include "control/commands/balancer/settings.hh"
#include "control/commands/command_line.hh"
#include "control/commands/connect/options.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <chrono>
#include <exception>
#include <future>
#include <thread>

#include <boost/json/parse.hpp>

namespace wirebird::commands {

using control::host_port;
using control::server_entry;

namespace {

boost::json::value page_of(control::http_client& server, const std::string& target) {
  // /varz waits up to 2 s for a storage engine.
  const auto answer =
      server.ask(boost::beast::http::verb::get, target, {}, std::chrono::seconds(4));
  if (answer.status != 200) throw failure(target + ": " + monitor_status(answer.status));
  return boost::json::parse(answer.body);
}

/// Adds the HTTP services of the server's catalogue. returns: whether it keeps one.
bool add_instances(control::http_client& server, std::vector<server_entry>& to) {
  // The limit is above what a catalogue can hold.
  const auto answer =
      server.ask(boost::beast::http::verb::get, "/servicez?kind=http&limit=1000000");
  if (answer.status == 404) return false;
  if (answer.status != 200) throw failure("/servicez: status " + std::to_string(answer.status));
  const boost::json::value page = boost::json::parse(answer.body);
  if (!flag_at(page, "/catalogue")) return false;
  for (const boost::json::value& service : page.at("services").as_array())
    for (const boost::json::value& each : service.at("instances").as_array())
      if (const std::string http = text_at(each, "/http"); !http.empty())
        to.push_back({.id = text_at(each, "/id"),
                      .name = text_at(service, "/name"),
                      .version = text_at(each, "/version"),
                      .http = http});
  return true;
}

}  // namespace

void monitored_tier::locate(const address_search& search, const std::vector<node_report>& nodes) {
  constexpr std::chrono::seconds retry_interval{10};
  constexpr std::size_t searches_max = 32;  // at a time, because each may wait for several timeouts
  std::erase_if(located_, [&nodes](const auto& each) {
    return std::ranges::count(nodes, each.first, &node_report::id) == 0;
  });
  std::map<std::string, std::future<node_addresses>> searches;
  const auto finish_searches = [&] {
    for (auto& [id, found] : searches) {
      node_addresses addresses = found.get();
      located_[id] = {std::move(addresses), std::chrono::steady_clock::now()};
    }
    searches.clear();
  };
  for (const node_report& node : nodes) {
    const auto known = located_.find(node.id);
    if (known != located_.end() &&
        (known->second.addresses.warnings.empty() ||
         std::chrono::steady_clock::now() < known->second.found_at + retry_interval))
      continue;
    searches[node.id] =
        std::async(std::launch::async, [&search, &node] { return search.find(node); });
    if (searches.size() == searches_max) finish_searches();
  }
  finish_searches();
}

std::vector<std::string> monitored_tier::warnings() const {
  std::vector<std::string> all;
  for (const auto& [id, node] : located_)
    all.insert(all.end(), node.addresses.warnings.begin(), node.addresses.warnings.end());
  return all;
}

std::vector<server_entry> monitored_tier::ask(const control::http_endpoint& where) {
  control::http_client server({where}, tls_);
  const address_search search{where, tls_, page_of(server, "/varz"), wanted_.is_for_balancer};
  if (number_at(search.entry_varz, "/port") == 0)
    throw failure(where.text() + " is not a NATS server");
  const bool is_unhealthy =
      wanted_.is_for_balancer &&
      server.ask(boost::beast::http::verb::get, core_health_check).status == 503;
  std::vector<server_entry> instances;
  if (wanted_.instances != wishes::never && !add_instances(server, instances) &&
      wanted_.instances == wishes::always)
    throw failure(where.text() + " lists no services: it needs --catalogue");
  std::vector<node_report> nodes =
      reported_nodes(where.host, search.entry_varz, page_of(server, "/routez"));
  std::erase_if(nodes, [&](const node_report& each) {
    return each.is_entry ? is_unhealthy : wanted_.is_for_balancer && each.is_leaving;
  });
  locate(search, nodes);
  std::vector<server_entry> all;
  for (const node_report& each : nodes) {
    const node_addresses& found = located_.at(each.id).addresses;
    all.push_back({.id = each.id,
                   .name = each.name,
                   .client = found.client.text(),
                   .monitor = found.monitor.text()});
  }
  all.insert(all.end(), instances.begin(), instances.end());
  return all;
}

std::vector<server_entry> monitored_tier::look() {
  if (has_looked_) std::this_thread::sleep_for(std::chrono::seconds(1));
  has_looked_ = true;
  std::string why;
  for (std::size_t i = 0; i < known_.size(); ++i) {
    try {
      std::vector<server_entry> all = ask(known_[i]);
      // A server that ends closes its routes first; that says nothing about the others.
      if (std::ranges::all_of(all, [](const server_entry& one) { return one.client.empty(); }))
        throw failure(known_[i].text() + " is not healthy and names no other server");
      // This one is asked first from now on, then those it has named, then the old ones.
      std::vector<control::http_endpoint> next;
      for (const server_entry& each : all)
        if (!each.monitor.empty()) next.push_back(known_[i].at(host_port::parse(each.monitor)));
      for (const control::http_endpoint& each : known_)
        if (next.size() < 64 && std::ranges::find(next, each) == next.end()) next.push_back(each);
      known_ = std::move(next);
      return all;
    } catch (const std::exception& error) {
      why = error.what();
    }
  }
  throw failure("no server answers: " + why);
}

}  // namespace wirebird::commands
