#include "control/commands/balancer/tier.hh"

#include "control/commands/balancer/settings.hh"
#include "control/commands/command_line.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/json_fields.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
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

bool flag_in(const boost::json::value& page, std::string_view key) {
  const boost::json::value* const found = page.as_object().if_contains(key);
  return found != nullptr && found->is_bool() && found->get_bool();
}

/// Adds the HTTP services of the server's catalogue. returns: whether it keeps one.
bool add_instances(control::http_client& server, std::vector<server_entry>& to) {
  // Older servers ignore `kind`. The limit is above what a catalogue can hold.
  const auto answer =
      server.ask(boost::beast::http::verb::get, "/servicez?kind=http&limit=1000000");
  if (answer.status == 404) return false;
  if (answer.status != 200) throw failure("/servicez: status " + std::to_string(answer.status));
  const boost::json::value page = boost::json::parse(answer.body);
  if (!flag_in(page, "catalogue")) return false;
  for (const boost::json::value& service : page.at("services").as_array())
    for (const boost::json::value& each : service.at("instances").as_array())
      if (const std::string http = text_in(each, "http"); !http.empty())
        to.push_back({.id = text_in(each, "id"),
                      .name = text_in(service, "name"),
                      .version = text_in(each, "version"),
                      .http = http});
  return true;
}

}  // namespace

std::vector<server_entry> monitored_tier::ask(const control::http_endpoint& where) const {
  control::http_client server({where}, tls_);
  const boost::json::value varz = page_of(server, "/varz");
  const auto port = varz.at("port").to_number<std::uint16_t>();
  const auto entry = [&](std::string id, const std::string& host) {
    return server_entry{.id = std::move(id),
                        .client = host_port{host, port}.text(),
                        .monitor = host_port{host, where.port}.text()};
  };
  std::vector<server_entry> all{entry(text_in(varz, "server_id"), where.host)};
  all[0].name = text_in(varz, "server_name");
  if (wanted_.only_healthy &&
      server.ask(boost::beast::http::verb::get, core_health_check).status == 503)
    all.clear();
  if (wanted_.instances != wishes::never && !add_instances(server, all) &&
      wanted_.instances == wishes::always)
    throw failure(where.text() + " lists no services: it needs --catalogue");
  const boost::json::value routez = page_of(server, "/routez");
  const boost::json::value* const routes = routez.as_object().if_contains("routes");
  if (routes == nullptr || !routes->is_array()) return all;
  for (const boost::json::value& route : routes->as_array()) {
    const boost::json::value* const own = route.as_object().if_contains("wirebird");
    const boost::json::value& more = own != nullptr ? *own : route;  // newer nats-servers
    if (wanted_.only_healthy && flag_in(more, "is_leaving")) continue;
    const std::string id = text_in(route, "remote_id");
    if (std::ranges::count(all, id, &server_entry::id) > 0) continue;  // a pool of routes
    all.push_back(entry(id, text_in(route, "ip")));
    all.back().name = text_in(more, "remote_name");
  }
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
