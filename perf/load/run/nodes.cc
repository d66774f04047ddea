#include "perf/load/run/nodes.hh"

#include "perf/load/messages/frame.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include <netdb.h>

namespace wirebird::load {

namespace {

// A balancer that prefers the node with the fewest connections offers a node with many other
// clients only when the rest have as many. So a search keeps all its connections until it ends.

/// A balancer that chooses at random hides a further node that long once in a thousand times.
constexpr std::size_t misses_per_node = 10;
/// The most connections, and the most time, that find_nodes() spends to level a cluster's nodes.
constexpr std::size_t levelling_connections_max = 2000;
constexpr nanoseconds levelling_time_max = 10 * nanoseconds_per_second;
/// The same limit if no INFO shows that a node is missing. The search then usually runs to its end
/// in vain, and must not overload a small balancer.
constexpr std::size_t blind_connections_max = 256;
/// How long a search waits for the end of its connections, which count against a server's limits.
constexpr nanoseconds leaving_time_max = nanoseconds_per_second;

/// For connections that only occupy a place at the balancer.
client_set unread_clients() {
  return client_set([](std::size_t, std::string_view&) {});
}

/// returns: the numeric addresses of a host, without ports. An IPv6 address has brackets.
std::vector<std::string> addresses_of(const std::string& host) {
  const std::string name = host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
  addrinfo* found = nullptr;
  if (getaddrinfo(name.c_str(), nullptr, nullptr, &found) != 0) return {};
  std::vector<std::string> all;
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(at->ai_addr, at->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0,
                    NI_NUMERICHOST) == 0)
      all.push_back(at->ai_family == AF_INET6 ? '[' + std::string(text.data()) + ']' : text.data());
  }
  freeaddrinfo(found);
  return all;
}

/// returns: whether `server` is an address of the node itself, and so no balancer.
bool is_own_address(const server_address& server, const protocol::server_info& node) {
  // Nodes behind a balancer may all announce the balancer's address.
  const std::set<std::string> urls(node.connect_urls.begin(), node.connect_urls.end());
  return std::ranges::any_of(addresses_of(server.host), [&](const std::string& address) {
    const bool is_loopback = address == "127.0.0.1" || address == "[::1]";
    const bool listens_there = node.host == "0.0.0.0" || node.host == "::" || urls.size() != 1;
    return (is_loopback && listens_there && server.port == std::to_string(node.port)) ||
           (urls.size() > 1 && urls.contains(address + ":" + server.port));
  });
}

/// returns: how many connections to `server` are worth opening to reach further nodes of the
/// cluster, to judge by the INFO of the known ones.
std::size_t levelling_budget(const server_address& server, const std::vector<found_node>& nodes) {
  std::size_t budget = 0;
  for (const found_node& each : nodes) {
    if (each.info.cluster.empty()) continue;
    const std::set<std::string> urls(each.info.connect_urls.begin(), each.info.connect_urls.end());
    if (urls.size() > nodes.size() && !urls.contains(server.text()))
      return levelling_connections_max;
    // Nodes may announce no address at all, or all the same address of their balancer.
    if (urls.size() < 2) budget = blind_connections_max;
  }
  return budget;
}

/// Has one client on each node. Interest travels in order, so when a message for the newest
/// subscription of a node arrives, the sender's node knows all of them.
class route_probe {
 public:
  explicit route_probe(const options& settings)
      : settings_(settings),
        tag_(settings.run_tag()),
        // The runs of a comparison follow each other so closely that a slow route could still have
        // the interest of the last one. A login that may run the requests may also use an inbox.
        subject_(settings.node_counts.empty() ? "route." + settings.subject
                                              : "_INBOX.route." + tag_.substr(1)),
        clients_([this](std::size_t client, std::string_view& input) { check(client, input); }) {
    for (std::size_t i = 0; i < (settings.spread ? settings.servers.size() : 1); ++i)
      add_readers(settings.servers[i], settings.node_counts.empty() ? 1 : settings.node_counts[i]);
    const std::size_t readers = names_.size();
    if (settings.publish_to) {
      clients_.add(*settings.publish_to, "", settings.login);
      names_.push_back(settings.publish_to->text());
    }
    for (std::size_t from = settings.publish_to ? readers : 0; from < names_.size(); ++from)
      for (std::size_t to = 0; to < readers; ++to)
        if (from != to) missing_.emplace(from, to);
  }

  void wait(nanoseconds patience) {
    const nanoseconds end = now_ns() + patience;
    while (!missing_.empty()) {
      if (clients_.has_failed())
        throw start_error("the check of the routes has failed: " + clients_.fault());
      if (now_ns() > end) {
        const auto [from, to] = *missing_.begin();
        throw start_error("no message comes over a route from " + names_[from] + " to " +
                          names_[to]);
      }
      send();
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      the_wire().advance();
      for (std::size_t i = 0; i < names_.size(); ++i) clients_.read(i);
    }
  }

 private:
  void add_readers(const server_address& server, std::size_t count) {
    const nanoseconds end = now_ns() + 2 * levelling_time_max;
    std::set<std::string> reached;
    client_set surplus = unread_clients();
    // Clients have come and gone since find_nodes(), so this search may need more than that one.
    const auto may_go_on = [&] {
      return surplus.size() <= misses_per_node * count * count ||
             (surplus.size() < 2 * levelling_connections_max && now_ns() < end);
    };
    while (reached.size() < count && may_go_on()) {
      clients_.add(server, "SUB " + subject_ + " 1\r\n", settings_.login);
      const protocol::server_info& info = the_wire().latest_info();
      reached.insert(info.server_id);
      if (ids_.insert(info.server_id).second)
        names_.push_back(server.text() + (count > 1 ? " (" + info.server_name + ")" : ""));
      else
        clients_.move_last_to(surplus);
    }
    surplus.leave(leaving_time_max);
    if (reached.size() < count)
      throw start_error(server.text() + " now leads to only " + std::to_string(reached.size()) +
                        " of its " + std::to_string(count) + " nodes");
  }

  void send() {
    for (auto pair = missing_.begin(); pair != missing_.end();
         pair = missing_.lower_bound({pair->first + 1, 0})) {
      // The message of another copy of the tool would prove nothing.
      const std::string payload = tag_ + std::to_string(pair->first);
      senders_.emplace(payload, pair->first);
      if (!clients_.is_sending(pair->first))
        clients_.send(pair->first, "PUB " + subject_ + " " + std::to_string(payload.size()) +
                                       "\r\n" + payload + "\r\n");
    }
  }

  void check(std::size_t client, std::string_view& input) {
    while (input.starts_with('M') || input.starts_with('H')) {
      const auto frame = frame_at(input);
      if (!frame) return clients_.fail(client, "a wrong message: " + excerpt_of(input));
      if (frame->size == 0) return;
      if (const auto sender = senders_.find(frame->payload); sender != senders_.end())
        missing_.erase({sender->second, client});
      input.remove_prefix(frame->size);
    }
  }

  const options& settings_;
  std::string tag_;
  std::string subject_;
  client_set clients_;
  std::vector<std::string> names_;  ///< of the clients' nodes
  std::set<std::string> ids_;
  std::map<std::string, std::size_t, std::less<>> senders_;  ///< by their payloads
  std::set<std::pair<std::size_t, std::size_t>> missing_;    ///< from and to
};

}  // namespace

std::vector<found_node> find_nodes(const server_address& server, bool is_only_address) {
  constexpr std::size_t nodes_max = 64;
  const nanoseconds end = now_ns() + levelling_time_max;
  std::vector<found_node> nodes;
  client_set clients = unread_clients();
  bool may_be_balancer = is_only_address;
  const auto has_to_level = [&] {
    return (may_be_balancer || nodes.size() > 1) && now_ns() < end &&
           clients.size() < levelling_budget(server, nodes);
  };
  try {
    allow_connections(1);
    for (std::size_t misses = 0;
         nodes.size() < nodes_max && (misses <= misses_per_node * nodes.size() || has_to_level());
         ++misses) {
      clients.add(server, "", "");
      const protocol::server_info& info = the_wire().latest_info();
      const auto is_same = [&](const found_node& each) {
        return each.info.server_id == info.server_id;
      };
      if (std::ranges::any_of(nodes, is_same)) continue;
      if (nodes.empty() && is_own_address(server, info)) may_be_balancer = false;
      nodes.push_back({info, the_wire().is_latest_secure()});
      misses = 0;
    }
  } catch (const std::runtime_error&) {
    // Each load reports for itself if the server admits too few clients.
    if (nodes.empty()) throw;
  }
  clients.leave(leaving_time_max);
  return nodes;
}

void wait_for_routes(const options& settings, nanoseconds patience) {
  const bool has_balancer = !settings.node_counts.empty() && settings.node_counts.front() > 1;
  if (settings.publish_to || has_balancer || (settings.spread && settings.servers.size() > 1))
    route_probe(settings).wait(patience);
}

}  // namespace wirebird::load
