#include "perf/load/option_rules.hh"

#include "client/failure.hh"
#include "client/server_url.hh"
#include "perf/load/mixed/traffic.hh"
#include "protocol/spelling.hh"

#include <algorithm>
#include <limits>
#include <utility>

namespace wirebird::load {

namespace {

// The page of a comparison has so many colours.
constexpr std::size_t servers_max = 8;

constexpr std::array<std::pair<std::string_view, run_mode>, 15> modes{{
    {"throughput", run_mode::throughput},
    {"fanout", run_mode::fanout},
    {"request", run_mode::request},
    {"latency", run_mode::latency},
    {"idle", run_mode::idle},
    {"jitter", run_mode::jitter},
    {"ticks", run_mode::ticks},
    {"jobs", run_mode::jobs},
    {"replies", run_mode::replies},
    {"quiet", run_mode::quiet},
    {"verify", run_mode::verify},
    {"compare", run_mode::compare},
    {"stream", run_mode::stream},
    {"consume", run_mode::consume},
    {"kv", run_mode::kv},
}};

struct nats_bench_command {
  std::string_view first;
  std::string_view second;  // empty: any
  std::string_view own_mode;
};

// The first row that matches counts.
constexpr nats_bench_command nats_bench_commands[] = {
    {"pub", "", "throughput, which runs the publishers and the subscribers together"},
    {"sub", "", "throughput or fanout, which run the publishers and the subscribers together"},
    {"service", "", "request, which runs the requesters and the responders together"},
    {"js", "pub", "stream"},
    {"js", "consume", "consume"},
    {"js", "fetch", "consume"},
    {"js", "ordered", "consume"},
    {"js", "get", "kv --puts 0"},
    {"js", "", "stream for publishes, consume for pull consumers, or kv for a key-value bucket"},
    {"kv", "put", "kv --puts 100"},
    {"kv", "get", "kv --puts 0"},
};

std::vector<std::string> split_at_commas(std::string_view list) {
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= list.size(); at += parts.back().size() + 1)
    parts.emplace_back(list.substr(at, list.find(',', at) - at));
  return parts;
}

void check_jetstream(const options& result) {
  const jetstream_options& wanted = result.jetstream;
  if (wanted.consumers > wanted.clients)
    throw start_error("--consumers: each needs a client; add --clients");
  if (wanted.is_on_leader && result.spread)
    throw start_error("--on-leader and --spread exclude each other");
  if (std::uint64_t{wanted.clients} * wanted.pending > 1'000'000)
    refuse("--pending", "", "at most 1M over all clients");
}

}  // namespace

std::string_view name_of(run_mode mode) {
  return std::ranges::find(modes, mode, &decltype(modes)::value_type::second)->first;
}

server_address read_server(std::string_view address, std::string_view option) {
  // The error must not repeat a password.
  if (address.find('@') != address.npos) refuse(option, "", "credentials are not supported");
  try {
    const auto url = client::server_url::parse(address);
    if (url.is_local() || url.demands_tls) refuse(option, "", "the only scheme is nats://");
    return {url.host, url.port};
  } catch (const client::failure& why) {
    refuse(option, "", why.what());
  }
}

std::string_view checked_subject(std::string_view subject, std::string_view option) {
  if (subject.empty() || subject.find_first_of(" \t\r\n*>") != std::string_view::npos) {
    refuse(option, subject, "a subject without blanks and wildcards is wanted");
  }
  return subject;
}

// The login goes into CONNECT without escapes.
std::string_view checked_login(std::string_view login, std::string_view option) {
  if (login.find(':') == login.npos || login.find_first_of("\"\\\t\r\n") != login.npos) {
    refuse(option, "", "USER:PASSWORD without quotes and backslashes is wanted");
  }
  return login;
}

std::string_view checked_domain(std::string_view domain, std::string_view option) {
  if (domain.empty() || domain.find_first_of(" \t\r\n*>.") != std::string_view::npos)
    refuse(option, domain, "a name without spaces, dots and wildcards is wanted");
  return domain;
}

std::vector<int> read_process_ids(std::string_view list, std::string_view option) {
  std::vector<int> ids;
  for (const std::string& each : split_at_commas(list)) {
    const int id = parse_bounded(each, option, 1, std::numeric_limits<int>::max());
    if (std::ranges::count(ids, id) == 0) ids.push_back(id);
  }
  return ids;
}

run_mode mode_named(std::string_view name) {
  const auto* const known = std::ranges::find(modes, name, &decltype(modes)::value_type::first);
  if (known != modes.end()) return known->second;
  protocol::nearest_name nearest(name);
  for (const auto& each : modes) nearest.consider(each.first);
  refuse("mode", name,
         "compare, ticks, jobs, replies, quiet, verify, throughput, fanout, request, latency, "
         "stream, consume, kv, idle or jitter; see --help" +
             nearest.hint());
}

options defaults_of(run_mode mode) {
  options result;
  result.mode = mode;
  if (result.mode == run_mode::fanout) result.subscribers = 1000;
  if (result.mode == run_mode::verify) result.subscribers = 16;
  if ((bit(result.mode) & mixing) != 0) result.publishers = 8;
  if (result.mode == run_mode::latency) result.spin = true;
  if (result.mode == run_mode::compare) {
    result.duration = 0;
    result.warm_up = -1;
  }
  return result;
}

void check_together(const options& result) {
  check_jetstream(result);
  if (result.mode == run_mode::latency && result.size_bytes < 16) {
    throw start_error("--size: at least 16 in latency mode, which sends the time along");
  }
  if (result.mode == run_mode::compare && result.compared_urls.size() < 2)
    throw start_error("compare takes the URLs of two or more servers: compare URL URL...");
  if (result.compared_urls.size() > servers_max)
    throw start_error("compare takes at most " + std::to_string(servers_max) + " servers");
  if (result.threads > 1 && !result.nic.empty())
    throw start_error("--threads is for sockets, not for --nic");
  if (result.nic.empty() != result.ip.empty()) throw start_error("--nic and --ip go together");
  if (result.tls && !result.nic.empty()) throw start_error("--tls is not for --nic");
  if ((bit(result.mode) & (mixing | comparing)) != 0) {
    if (result.subject.size() > mixed_traffic::prefix_bytes_max)
      refuse("--subject", result.subject, "at most 31 bytes in this mode");
    if (result.ahead > 100'000'000 / result.publishers)
      refuse("--ahead", "", "at most 100M over all publishers in this mode");
  }
  if (!result.in_turn &&
      result.subjects > std::min(std::max(result.publishers, 1U), result.subscribers)) {
    throw start_error(
        "--subjects: each needs a publisher and a subscriber; add them, or --in-turn");
  }
}

std::vector<std::string> read_load_groups(std::string_view list, std::string_view option) {
  std::vector<std::string> names = split_at_commas(list);
  for (const std::string& each : names) {
    if (std::ranges::find(load_groups, each) == load_groups.end())
      refuse(option, list, "the loads are mixed, request, payload, latency, fanout and jetstream");
  }
  return names;
}

void refuse_nats_bench_command(const std::vector<std::string>& words) {
  const std::string second = words.size() > 1 ? words[1] : "";
  for (const nats_bench_command& each : nats_bench_commands) {
    if (each.first != words.front() || (!each.second.empty() && each.second != second)) continue;
    throw start_error(words.front() + (each.second.empty() ? "" : " " + second) +
                      " is a command of nats bench; here, use the mode " +
                      std::string(each.own_mode));
  }
}

std::string_view own_name_for(std::string_view name, run_mode mode) {
  if (name == "msgs" || name == "n") return "count";
  if (name == "duration") return "seconds";
  if ((bit(mode) & storing) != 0) {
    if (name == "pub" || name == "sub" || name == "np" || name == "ns") return "clients";
    if (name == "pubbatch" || (name == "batch" && mode != run_mode::consume)) return "pending";
    if (name == "consumerbatch") return "batch";
    if (name == "maxbytes") return "max-bytes";
    return name == "js-domain" ? "domain" : "";
  }
  if (name == "pub" || name == "np" || name == "clients") return "publishers";
  if (name == "sub" || name == "ns") return "subscribers";
  return {};
}

bool is_secret_option(std::string_view name) {
  constexpr std::array<std::string_view, 7> names{"user",  "password", "token", "login",
                                                  "creds", "nkey",     "tlskey"};
  return std::ranges::find(names, name) != names.end();
}

}  // namespace wirebird::load
