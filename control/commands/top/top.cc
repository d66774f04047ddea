// wirebird top
#include "control/commands/balancer/tier.hh"
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/top/findings_text.hh"
#include "control/commands/top/sampler.hh"
#include "protocol/json_access.hh"

#include <cstdint>
#include <cstdio>

#include <boost/json/serialize.hpp>
#include <unistd.h>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

void print_servers(const std::vector<json::object>& rows) {
  std::printf("%-24s %8s %8s %8s %6s %12s %12s %9s %9s\n", "SERVER", "CLIENTS", "SUBS", "MEM MiB",
              "SLOW", "IN msg/s", "OUT msg/s", "IN MB/s", "OUT MB/s");
  for (const json::object& row : rows) {
    const auto number = [&row](const char* name) { return row.at(name).to_number<double>(); };
    std::printf("%-24.24s %8.0f %8.0f %8.0f %6.0f %12.0f %12.0f %9.1f %9.1f\n",
                terminal_text(text_at(row.at("server"))).c_str(), number("connections"),
                number("subscriptions"), number("mem") / (1 << 20), number("slow_consumers"),
                number("in_msgs_rate"), number("out_msgs_rate"), number("in_bytes_rate") / 1e6,
                number("out_bytes_rate") / 1e6);
  }
}

/// Continues the table of print_servers() with the servers that have no figures.
void print_missing_servers(const json::value& findingz) {
  for (const json::value& each : list_at(findingz, "/findings"))
    if (const std::string kind = text_at(each, "/kind");
        kind == "node_lost" || kind == "node_silent")
      std::printf("%-24.24s %8s\n", terminal_text(text_at(each, "/subject/node")).c_str(),
                  kind == "node_lost" ? "lost" : "silent");
}

/// The columns of print_servers() that also count links and the storage engine, for clients alone.
void print_clients(const std::vector<json::object>& rows) {
  std::printf("\n%-33s %8s %28s %12s %9s %9s\n", "CLIENTS ONLY", "SUBS", "IN msg/s", "OUT msg/s",
              "IN MB/s", "OUT MB/s");
  for (const json::object& row : rows) {
    const auto print = [&row](const char* name, int width, bool is_bytes = false) {
      if (const json::value* const known = row.if_contains(name))
        std::printf(" %*.*f", width, is_bytes ? 1 : 0,
                    known->to_number<double>() / (is_bytes ? 1e6 : 1));
      else
        std::printf(" %*s", width, "-");
    };
    // A script finds a server's row in the first table by the first word.
    std::printf("clients of %-22.22s", terminal_text(text_at(row.at("server"))).c_str());
    print("client_subscriptions", 8);
    print("in_client_msgs_rate", 28);
    print("out_client_msgs_rate", 12);
    print("in_client_bytes_rate", 9, true);
    print("out_client_bytes_rate", 9, true);
    std::putchar('\n');
  }
}

/// A subject, or a client with its address and its main subject.
std::string label_of(const json::value& entry) {
  const std::string subject = terminal_text(text_at(entry, "/subject")),
                    name = terminal_text(text_at(entry, "/name"));
  if (json_at(entry, "/ip").is_null()) return subject.empty() ? name : subject;
  const control::host_port address{terminal_text(text_at(entry, "/ip")),
                                   number_at<std::uint16_t>(entry, "/port")};
  return "cid " + std::to_string(number_at(entry, "/cid")) + ' ' + address.text() +
         (name.empty() ? "" : " \"" + name + '"') + (subject.empty() ? "" : " on " + subject);
}

/// One list of all servers together. It is left out if it is empty.
void print_busiest(const std::vector<json::object>& rows, const char* list, const char* title,
                   const top_selection& wanted) {
  json::array entries;
  for (const json::object& row : rows) {
    if (!row.contains(list)) continue;
    for (json::value entry : list_at(row.at(list)))
      if (entry.is_object()) {
        entry.get_object()["server"] = row.at("server");
        entries.push_back(std::move(entry));
      }
  }
  wanted.rank(entries);
  if (entries.empty()) return;
  std::printf("\n%12s %9s  %-16s %-12s %s\n", "msg/s", "MB/s", "SERVER", "ACCOUNT", title);
  for (const json::value& entry : entries) {
    const std::string account = terminal_text(text_at(entry, "/account"));
    std::printf("%12.0f %9.1f  %-16.16s %-12.12s %s\n", double(number_at(entry, "/msgs_per_sec")),
                double(number_at(entry, "/bytes_per_sec")) / 1e6,
                terminal_text(text_at(entry, "/server")).c_str(),
                account.empty() ? "-" : account.c_str(), label_of(entry).c_str());
  }
}

void print_screen(const std::vector<json::object>& rows, const json::value& findingz,
                  const top_selection& wanted) {
  const bool is_terminal = isatty(STDOUT_FILENO) != 0;
  if (is_terminal) std::fputs("\033[H\033[J", stdout);
  print_servers(rows);
  // A script that passes --limit 0 expects one line for each server.
  if (wanted.limit == 0 && !is_terminal) return;
  print_missing_servers(findingz);
  if (!list_at(findingz, "/findings").empty()) {
    std::putchar('\n');
    print_findings(findingz, false);
  }
  print_clients(rows);
  print_busiest(rows, "publishers", "PUBLISHER", wanted);
  print_busiest(rows, "subscribers", "SUBSCRIBER", wanted);
  print_busiest(rows, "subjects", "SUBJECT", wanted);
  print_busiest(rows, "no_subscriber", "SUBJECT WITHOUT SUBSCRIBER", wanted);
}

}  // namespace

int top(const std::vector<std::string>& arguments) {
  std::string server = "127.0.0.1:8222";
  connect_options monitoring;
  top_selection wanted;
  std::uint64_t count = 0;
  bool as_json = false;
  command_line line(
      "top",
      "Shows the servers of a cluster with their findings and their busiest clients and\n"
      "subjects, every second. Ends by Ctrl-C.");
  line.add("server,s", value_of(server, "URL"),
           "monitoring port of one of them, [https://]HOST:PORT (default: 127.0.0.1:8222)");
  line.add("count", value_of(count, "N"), "end after so many times");
  line.add("json", as_json, "a JSON object for each server and time");
  line.add("limit,n", value_of(wanted.limit, "N"),
           "entries in each list of clients and subjects; 0: only servers (default: 5)");
  line.add("by", value_of(wanted.sort, "UNIT"), "rank them by msgs or bytes (default: msgs)");
  line.add("account", value_of(wanted.account, "NAME"), "list only those of this account");
  line.add("no-internal", wanted.hides_internal,
           "leave out inboxes and the subjects of servers, such as $SYS and $JS");
  monitoring.add_monitoring_to(line);
  static_cast<void>(line.parse(arguments, 0, 0));
  if (wanted.limit < 0 || wanted.limit > top_selection::limit_max)
    throw wrong_value("--limit takes 0 to 256", std::to_string(wanted.limit));
  if (wanted.sort != "msgs" && wanted.sort != "bytes")
    throw wrong_value("--by takes msgs or bytes", wanted.sort);
  const tls_files tls = monitoring.monitor_tls();
  // An address without a port has always been a failure here, not a usage error.
  if (control::host_port::parse(without_login(server)).port == 0)
    throw failure("the monitoring URL is not of the form [http://|https://]HOST:PORT");
  monitored_tier all({monitoring.monitor_endpoint(server)}, tls);
  top_sampler sampler(tls, wanted);
  const auto sample = [&] {
    const auto servers = all.look();  // it waits a second between two calls
    return sampler.sample(all.last_asked(), servers);
  };
  sample();  // a rate needs an earlier reading
  for (std::uint64_t shown = 0; count == 0 || shown < count; ++shown) {
    std::vector<json::object> rows = sample();
    const json::value findingz = sampler.active_findings(all.last_asked());
    if (!rows.empty() && findingz.is_object())
      rows.front()["findings"] = list_at(findingz, "/findings");
    if (as_json)
      for (const json::object& row : rows) std::printf("%s\n", json::serialize(row).c_str());
    else
      print_screen(rows, findingz, wanted);
    if (std::fflush(stdout) != 0) throw failure("cannot write the output");
    for (const control::server_entry& each : sampler.unreachable())
      std::fprintf(stderr, "wirebird top: warning: cannot read the statistics of %s at %s\n",
                   terminal_text(each.name.empty() ? each.id : each.name).c_str(),
                   terminal_text(each.monitor).c_str());
  }
  return exit_done;
}

}  // namespace wirebird::commands
