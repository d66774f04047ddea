#include "perf/load/option_rules.hh"

#include "client/failure.hh"
#include "client/server_url.hh"
#include "perf/load/mixed/traffic.hh"
#include "protocol/spelling.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <limits>
#include <utility>

namespace wirebird::load {

namespace {

/// Each load keeps a histogram of 58 KB for each server.
constexpr std::size_t own_loads_max = 64;

constexpr std::array<std::pair<std::string_view, run_mode>, 17> modes{{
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
    {"object", run_mode::object},
    {"report", run_mode::report},
}};

struct nats_bench_command {
  std::string_view first;
  std::string_view second;  // empty: any
  std::string_view own_mode;
};

// The first row that matches counts.
constexpr nats_bench_command nats_bench_commands[] = {
    {"pub", "", "throughput, with --only publishers for this side alone"},
    {"sub", "", "throughput, with --only subscribers for this side alone"},
    {"service", "", "request, with --only requesters or --only responders for one side alone"},
    {"js", "pub", "stream"},
    {"js", "consume", "consume"},
    {"js", "fetch", "consume"},
    {"js", "ordered", "consume"},
    {"js", "get", "kv --puts 0"},
    {"js", "", "stream for publishes, consume for pull consumers, or kv for a key-value bucket"},
    {"kv", "put", "kv --puts 100"},
    {"kv", "get", "kv --puts 0"},
};

void check_jetstream(const options& result) {
  const jetstream_options& wanted = result.jetstream;
  if (wanted.consumers > wanted.clients)
    throw start_error("--consumers: each needs a client; add --clients");
  if (wanted.is_on_leader && result.spread)
    throw start_error("--on-leader and --spread exclude each other");
  if (std::uint64_t{wanted.clients} * wanted.pending > 1'000'000)
    refuse("--pending", "", "at most 1M over all clients");
  // A window may not be longer than the stream's max_age.
  if (wanted.duplicate_window > 600 * nanoseconds_per_second)
    refuse("--dedup-window", "", "at most 10m");
}

void check_comparison(const options& result) {
  if (result.mode == run_mode::compare && result.compared_urls.size() < 2)
    throw start_error("compare takes the URLs of two or more servers: compare URL URL...");
  if (result.mode == run_mode::report && result.saved_runs.size() < 2)
    throw start_error(
        "report takes the directories of two or more saved runs: report BEFORE AFTER");
  if (result.compared_urls.size() > compared_servers_max)
    throw start_error("compare takes at most " + std::to_string(compared_servers_max) + " servers");
  if (result.own_loads.size() > own_loads_max)
    refuse("--load", "", "at most " + std::to_string(own_loads_max) + " times");
  const auto is_idle = [](const options& each) { return each.mode == run_mode::idle; };
  if (result.has_rounds() && result.server_pids.empty() && result.compared_pids.empty() &&
      (is_idle(result) || std::ranges::any_of(result.own_loads, is_idle)))
    throw start_error("the only figure of the mode idle is CPU time, so it needs --server-pid");
}

void check_side(const options& result) {
  if (result.side == run_side::both) return;
  const bool sends_requests = result.mode == run_mode::request && result.side == run_side::senders;
  if (result.has_rounds() && !sends_requests)
    throw start_error("--output repeats the load, so with --only it works only for requesters");
  if (result.mode != run_mode::request && result.publisher_subject != result.subject)
    throw start_error("--publisher-subject is not for --only; give each side its --subject");
}

}  // namespace

std::vector<std::string> split_at_commas(std::string_view list) {
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= list.size(); at += parts.back().size() + 1)
    parts.emplace_back(list.substr(at, list.find(',', at) - at));
  return parts;
}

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
         "stream, consume, kv, object, idle, jitter or report; see --help" +
             nearest.hint());
}

options defaults_of(run_mode mode) {
  options result;
  result.mode = mode;
  if (result.mode == run_mode::fanout) result.subscribers = 1000;
  if (result.mode == run_mode::verify) result.subscribers = 16;
  if ((bit(result.mode) & mixing) != 0) result.publishers = 8;
  if (result.mode == run_mode::object) result.size_bytes = 1024 * 1024;
  if (result.mode == run_mode::latency) {
    result.spin = true;
    result.rate = 100'000;
  }
  if (result.mode == run_mode::compare) {
    result.duration = 0;
    result.warm_up = -1;
  }
  return result;
}

options defaults_of_load(run_mode mode, const options& comparison) {
  if ((bit(mode) & (loading | subscribing)) == 0)
    throw start_error("the mode " + std::string(name_of(mode)) + " is no load to compare");
  options result = defaults_of(mode);
  result.subject = comparison.subject;
  result.jetstream = comparison.jetstream;
  result.duration = comparison.duration;
  result.warm_up = comparison.warm_up;
  result.drain = comparison.drain;
  result.threads = comparison.threads;
  result.pin_cpu = comparison.pin_cpu;
  return result;
}

std::string_view checked_path(std::string_view path, std::string_view option) {
  if (path.empty()) refuse(option, "", "the name of a file is wanted");
  return path;
}

void read_payload(std::string_view path, std::string_view option, options& into) {
  std::ifstream file(std::string(checked_path(path, option)), std::ios::binary);
  std::array<char, 65'536> piece{};
  while (file.read(piece.data(), piece.size()) || file.gcount() > 0) {
    into.payload.append(piece.data(), static_cast<std::size_t>(file.gcount()));
    if (into.payload.size() > payload_bytes_max) refuse(option, path, "at most 64 MiB");
  }
  if (!file.eof()) refuse(option, path, std::strerror(errno));
  into.size_bytes =
      std::max<std::size_t>(into.payload.size(), into.mode == run_mode::latency ? 16 : 8);
  into.payload.resize(into.size_bytes, ' ');
}

void add_header(std::string_view header, std::string_view option, options& into) {
  // The reader of messages keeps a header block whole.
  constexpr std::size_t header_bytes_max = 8 * 1024;
  const std::string_view name = header.substr(0, header.find(':'));
  const auto is_visible = [](char each) { return each > ' ' && each < '\x7f'; };
  if (name.empty() || name == header || !std::ranges::all_of(name, is_visible) ||
      header.find_first_of("\r\n") != header.npos)
    refuse(option, "", "NAME:VALUE on one line is wanted, without spaces in the name");
  std::string_view value = header.substr(name.size() + 1);
  value.remove_prefix(std::min(value.find_first_not_of(' '), value.size()));
  into.header_lines.append(name).append(": ").append(value).append("\r\n");
  if (into.header_lines.size() > header_bytes_max) refuse(option, "", "at most 8 KiB in all");
}

void choose_side(std::string_view clients, std::string_view option, options& into) {
  const bool has_requests = into.mode == run_mode::request;
  const std::string senders = has_requests ? "requesters" : "publishers";
  const std::string receivers = has_requests ? "responders" : "subscribers";
  if (clients != senders && clients != receivers)
    refuse(option, clients, senders + " or " + receivers);
  into.side = clients == senders ? run_side::senders : run_side::receivers;
}

void assign_process_ids(std::vector<std::vector<int>> lists, options& into) {
  const std::size_t servers = into.compared_urls.size();
  if (into.mode != run_mode::compare) {
    for (const std::vector<int>& list : lists)
      for (const int each : list)
        if (!std::ranges::contains(into.server_pids, each)) into.server_pids.push_back(each);
  } else if (lists.size() == 1 && lists.front().size() == servers) {
    for (const int each : lists.front()) into.compared_pids.push_back({each});
  } else if (lists.empty() || lists.size() == servers) {
    into.compared_pids = std::move(lists);
  } else {
    refuse("--server-pid", "", "give it once for each server, in the order of their URLs");
  }
}

void check_together(const options& result) {
  check_jetstream(result);
  check_comparison(result);
  check_side(result);
  if (result.mode == run_mode::latency && result.size_bytes < 16) {
    throw start_error("--size: at least 16 in latency mode, which sends the time along");
  }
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
  if (!result.in_turn && !result.uses_jetstream() && result.side == run_side::both &&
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
  if (name == "multisubject" || name == "multisubjectmax") return "subjects";
  if (name == "dedupwindow") return "dedup-window";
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

bool describes_load(std::string_view name) {
  constexpr auto names = std::to_array<std::string_view>(
      {"subject",      "publisher-subject", "publishers", "subscribers", "subjects", "in-turn",
       "in-groups",    "requesters",        "responders", "size",        "payload",  "header",
       "max-size",     "connections",       "mtu",        "rate",        "churn",    "ahead",
       "seconds",      "warm-up",           "count",      "drain",       "spin",     "clients",
       "pending",      "consumers",         "batch",      "puts",        "keys",     "dedup",
       "dedup-window", "on-leader",         "replicas",   "storage",     "domain",   "max-bytes"});
  return std::ranges::contains(names, name);
}

bool is_secret_option(std::string_view name) {
  constexpr auto names = std::to_array<std::string_view>(
      {"user", "password", "token", "login", "publisher-login", "creds", "nkey", "tlskey"});
  return std::ranges::contains(names, name);
}

}  // namespace wirebird::load
