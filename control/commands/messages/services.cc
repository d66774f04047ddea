// wirebird services
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/text.hh"
#include "control/commands/messages/tier_services.hh"
#include "control/registry/instance.hh"
#include "protocol/json_access.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cstdio>
#include <format>
#include <tuple>

#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

std::vector<instance_row> ask_services(const connect_settings& server, const std::string& prefix,
                                       const std::string& name, double seconds) {
  connection to(server);
  const std::string inbox = server.new_inbox();
  to.subscribe(inbox, "");
  to.flush();
  const auto begin = connection::clock::now();
  to.publish(control::stats_subject(prefix) + (name.empty() ? "" : "." + name), inbox, "", "");
  std::vector<instance_row> found;
  const auto end = end_after(seconds);
  while (const std::optional<message> answer = to.next(end)) {
    if (answer->means_no_responders()) break;
    const std::chrono::duration<double, std::milli> rtt = connection::clock::now() - begin;
    const auto one = control::service_instance::parse(answer->body);
    if (!one) continue;
    json::object row{{"name", one->name},     {"version", one->version},
                     {"id", one->id},         {"requests", one->requests},
                     {"errors", one->errors}, {"rtt_ms", rtt.count()}};
    if (!one->http.empty()) row["http"] = one->http;
    if (one->processing_ns != 0) {
      row["processing_time"] = one->processing_ns;
      row["average_processing_time"] = one->average_processing_ns();
    }
    found.emplace_back(std::move(row));
  }
  return found;
}

/// A text of the row that is safe for a terminal.
std::string cell_of(const instance_row& row, std::string_view key) {
  std::string text = text_at(row, "/" + std::string(key));
  std::ranges::replace_if(
      text, [](char one) { return one < ' ' || one > '~'; }, '?');
  return text.empty() ? "-" : text;
}

/// returns: the number at this path, divided by `unit`.
std::string number_cell(const instance_row& row, std::string_view path, int decimals = 0,
                        double unit = 1) {
  const json::value& found = json_at(row, path);
  return found.is_number() ? std::format("{:.{}f}", found.to_number<double>() / unit, decimals)
                           : "-";
}

std::vector<std::string> cells_of(const instance_row& row, bool has_responses) {
  // A server does not count the requests of queue members behind a link.
  const bool is_remote = cell_of(row, "kind") == "queue" && cell_of(row, "id").starts_with("rid-");
  std::vector<std::string> cells{
      cell_of(row, "name"),
      cell_of(row, "version"),
      cell_of(row, "id"),
      is_remote ? "-" : number_cell(row, "/requests"),
      number_cell(row, "/errors"),
      number_at(row, "/silent_ms") != 0 ? "silent" : number_cell(row, "/rtt_ms", 2),
      number_cell(row, "/average_processing_time", 2, 1e6)};
  if (!has_responses) return cells;
  // Nothing shows that a queue member which never answers is meant to.
  const bool counts_unanswered =
      flag_at(row, "/responses/has_answered") || flag_at(row, "/should_answer");
  const auto port = number_at<std::uint16_t>(row, "/port");
  cells.insert(
      cells.end(),
      {number_cell(row, "/responses/requests_per_sec", 1),
       number_cell(row, "/responses/median_ms", 2), number_cell(row, "/responses/p99_ms", 2),
       counts_unanswered ? number_cell(row, "/responses/unanswered") : "-", cell_of(row, "account"),
       cell_of(row, "client"), port == 0 ? "-" : protocol::join_host_port(cell_of(row, "ip"), port),
       cell_of(row, "node")});
  return cells;
}

void print_instances(const std::vector<instance_row>& all, bool has_responses) {
  constexpr std::size_t first_number = 3, last_number = 10;
  std::vector<std::vector<std::string>> lines{
      {"NAME", "VERSION", "INSTANCE", "REQUESTS", "ERRORS", "RTT ms", "WORK ms"}};
  if (has_responses)
    lines[0].insert(lines[0].end(), {"REQ/s", "MEDIAN ms", "P99 ms", "UNANSWERED", "ACCOUNT",
                                     "CLIENT", "ADDRESS", "NODE"});
  for (const instance_row& each : all) lines.push_back(cells_of(each, has_responses));
  std::vector<std::size_t> widths(lines[0].size());
  for (const auto& cells : lines)
    for (std::size_t i = 0; i < cells.size(); ++i) widths[i] = std::max(widths[i], cells[i].size());
  for (const auto& cells : lines) {
    std::string line;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      const std::string padding(widths[i] - cells[i].size(), ' ');
      line +=
          (i >= first_number && i <= last_number ? padding + cells[i] : cells[i] + padding) + "  ";
    }
    std::printf("%s\n", line.substr(0, line.find_last_not_of(' ') + 1).c_str());
  }
}

}  // namespace

int services(const std::vector<std::string>& arguments) {
  connect_options server;
  std::string monitor, prefix(control::default_service_prefix);
  double seconds = 1;
  bool as_json = false;
  command_line line("services [NAME]",
                    "Lists the services that answer the discovery subjects $SRV of NATS clients.\n"
                    "Exit code 3: there are none.");
  line.add("monitor,m", value_of(monitor, "URL"),
           "read the monitoring port at [https://]HOST:PORT instead: with response times, clients, "
           "nodes and queue groups");
  line.add_duration("timeout,t", seconds, "how long to wait for answers (default: 1s)");
  line.add("prefix", value_of(prefix, "SUBJECT"), "of the discovery subjects (default: $SRV)");
  line.add("json", as_json, "a JSON object for each instance");
  server.add_to(line);
  server.add_monitor_login_to(line);
  const std::vector<std::string> words = line.parse(arguments, 0, 1);
  if (!control::is_service_prefix(prefix))
    throw wrong_value("--prefix takes a subject without wildcards", prefix);
  const std::string name = words.empty() ? "" : words[0];
  std::vector<instance_row> found = monitor.empty()
                                        ? ask_services(server.settings(), prefix, name, seconds)
                                        : services_of_tier(server, monitor, name);
  std::ranges::sort(found, {}, [](const instance_row& one) {
    return std::tuple(cell_of(one, "name"), cell_of(one, "id"));
  });
  if (as_json)
    for (const instance_row& each : found) std::printf("%s\n", json::serialize(each).c_str());
  else
    print_instances(found, !monitor.empty());
  if (!as_json && monitor.empty())
    std::fputs(
        "--monitor HOST:PORT also shows response times, nodes, and services that merely "
        "subscribe\n",
        stderr);
  return found.empty() ? exit_no_responders : exit_done;
}

}  // namespace wirebird::commands
