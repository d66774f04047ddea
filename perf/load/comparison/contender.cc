#include "perf/load/comparison/contender.hh"

#include "perf/load/comparison/circumstances.hh"
#include "perf/load/comparison/texts.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/run/run.hh"
#include "perf/load/wire/connection.hh"

#include <algorithm>
#include <map>
#include <random>
#include <utility>

namespace wirebird::load {

namespace {

std::string obstacle_of(const std::runtime_error& error) {
  const auto* const known = dynamic_cast<const connect_error*>(&error);
  if (known == nullptr) return "no connection";
  switch (known->kind) {
    case client::cause::refused: return "login refused";
    case client::cause::unknown_host:
    case client::cause::unreachable:
    case client::cause::timeout: return "no answer";
    default: return "no connection";
  }
}

/// Whether no NATS server listens there. One that refuses a login, closes a connection or hangs
/// does.
bool finds_no_server(const std::runtime_error& error) {
  using client::cause;
  const auto* const known = dynamic_cast<const connect_error*>(&error);
  return known != nullptr && (known->kind == cause::unknown_host ||
                              known->kind == cause::unreachable || known->kind == cause::protocol);
}

bool has_server_at(const server_address& address) {
  try {
    connection(address.host, address.port).set_up("");
  } catch (const std::runtime_error& error) {
    return !finds_no_server(error);
  }
  return true;
}

compared_node node_of(const found_node& found, const std::string& url, const options& settings,
                      std::span<const std::string> secrets) {
  const protocol::server_info& info = found.info;
  const server_conditions* const reported = conditions_of(info.server_id, settings.conditions);
  server_conditions conditions = reported != nullptr ? *reported : server_conditions{};
  for (std::string* const text : {&conditions.wirebird_version, &conditions.idle})
    *text = safe_text(*text, secrets);
  return {url,
          safe_text(program_of(info, reported), secrets),
          info.server_name == info.server_id ? "" : safe_text(info.server_name, secrets),
          safe_text(info.cluster, secrets),
          found.is_secure,
          false,
          conditions};
}

}  // namespace

contender::contender(options settings, const std::string& urls, const access_function& prepare)
    : settings_(std::move(settings)), names_clear_scheme_(urls.starts_with("nats://")) {
  settings_.connect_words.insert(settings_.connect_words.begin(), {"--server", urls});
  source_ = prepare(settings_);
  settings_.spread = true;
  for (const client::server_url& each : client::server_url::parse_list(urls))
    urls_.push_back(safe_text(shown_url(each), {}));
}

contender::contender(options settings, const access_function& open)
    : settings_(std::move(settings)) {
  if (settings_.mode == run_mode::jitter) return;
  source_ = open(settings_);
  for (const client::server_url& each : source_().servers)
    if (urls_.empty() || settings_.spread || settings_.jetstream.is_on_leader)
      urls_.push_back(safe_text(shown_url(each), {}));
}

void contender::identify(compared_server& into, std::span<const std::string> secrets) {
  if (is_alone())
    find_named_nodes(into, secrets);
  else
    identify_compared(into, secrets);
  std::vector<std::string> programs;
  for (const compared_node& each : into.nodes)
    if (std::ranges::count(programs, each.program) == 0) programs.push_back(each.program);
  into.program = settings_.mode == run_mode::jitter ? "this machine" : list_text(programs);
  if (!into.nodes.empty()) into.name = into.nodes.front().name;
}

void contender::find_named_nodes(compared_server& into,
                                 std::span<const std::string> secrets) const {
  for (std::size_t i = 0; i < urls_.size(); ++i) {
    connection(settings_.servers[i].host, settings_.servers[i].port).set_up("", settings_.login);
    into.nodes.push_back(node_of({the_wire().latest_info(), the_wire().is_latest_secure()},
                                 urls_[i], settings_, secrets));
  }
}

void contender::identify_compared(compared_server& into, std::span<const std::string> secrets) {
  try {
    try {
      find_all_nodes(into, secrets);
    } catch (const connect_error& error) {
      if (error.kind != client::cause::tls || !allow_clear_text()) throw;
      find_all_nodes(into, secrets);
    }
    options check = settings_;
    check.run_key = std::random_device()();
    wait_for_routes(check, settings_.drain);
  } catch (const std::runtime_error& error) {
    into.obstacle = obstacle_of(error);
    into.outage = safe_text(error.what(), secrets);
    is_absent_ =
        settings_.node_counts.empty() && finds_no_server(error) &&
        std::none_of(settings_.servers.begin() + 1, settings_.servers.end(), has_server_at);
    if (const std::size_t done = settings_.node_counts.size(); done < urls_.size()) {
      into.nodes.clear();
      if (urls_.size() > 1) into.outage.insert(0, urls_[done] + ": ");
    }
  }
}

void contender::find_all_nodes(compared_server& into, std::span<const std::string> secrets) {
  select();
  into.nodes.clear();
  settings_.node_counts.clear();
  std::map<std::string, std::size_t> places;  // in `into.nodes`, by the ids of the nodes
  for (std::size_t i = 0; i < urls_.size(); ++i) {
    const std::vector<found_node> found = find_nodes(settings_.servers[i], urls_.size() == 1);
    for (const found_node& each : found) {
      const auto [place, is_new] = places.emplace(each.info.server_id, into.nodes.size());
      if (is_new) {
        into.nodes.push_back(node_of(each, urls_[i], settings_, secrets));
        into.nodes.back().is_balanced = found.size() > 1;
      } else if (found.size() == 1 && !into.nodes[place->second].is_balanced) {
        throw start_error("it is the same node as " + into.nodes[place->second].url);
      }
      if (const std::int64_t limit = each.info.max_payload; limit > 0)
        max_payload_ = max_payload_ > 0 ? std::min(max_payload_, limit) : limit;
    }
    settings_.node_counts.push_back(found.size());
  }
}

/// The TLS files apply to all contenders, and would demand TLS of one that does not offer it.
/// returns: whether that demand is now lifted.
bool contender::allow_clear_text() {
  const client::connect_settings now = source_();
  if (now.servers.front().demands_tls || now.tls == tls_files{}) return false;
  const bool has_login =
      now.login.names_identity() ||
      std::ranges::any_of(now.servers, [](const auto& each) { return !each.user_info.empty(); });
  // An attacker on the path can remove the offer of TLS, and must not get a login that way.
  if (has_login && !names_clear_scheme_)
    throw start_error(
        "it does not offer TLS; to send the login in clear text, begin its URL with "
        "nats://");
  source_ = [with_files = source_] {
    client::connect_settings settings = with_files();
    settings.tls = {};
    return settings;
  };
  return true;
}

std::optional<std::string> contender::outage() const {
  select();
  for (std::size_t i = 0; i < urls_.size(); ++i)
    if (const auto what = outage_of(settings_, settings_.servers[i]))
      return (urls_.size() > 1 ? "the node at " + urls_[i] : "the server") + " " + *what;
  return std::nullopt;
}

}  // namespace wirebird::load
