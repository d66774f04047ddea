// wirebird services
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/text.hh"
#include "control/common/http_client.hh"
#include "control/registry/instance.hh"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <tuple>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

/// An instance of /servicez with the name of its service. Only a catalogue knows `kind` and `node`.
using instance_row = json::object;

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
    found.push_back({{"name", one->name},
                     {"version", one->version},
                     {"id", one->id},
                     {"requests", one->requests},
                     {"errors", one->errors},
                     {"rtt_ms", rtt.count()}});
    if (!one->http.empty()) found.back()["http"] = one->http;
  }
  return found;
}

std::vector<instance_row> ask_catalogue(const connect_options& options, const std::string& monitor,
                                        const std::string& name) {
  const auto answer =
      control::http_client({options.monitor_endpoint(monitor)}, options.monitor_tls())
          .ask(boost::beast::http::verb::get, "/servicez?limit=65536");
  if (answer.status != 200) throw failure("/servicez: " + monitor_status(answer.status));
  const json::value page = json::parse(answer.body);
  std::vector<instance_row> found;
  for (const json::value& service : page.at("services").as_array()) {
    if (!name.empty() && service.at("name").as_string() != name) continue;
    for (const json::value& each : service.at("instances").as_array()) {
      found.push_back({{"name", service.at("name")}, {"kind", service.at("kind")}});
      if (const json::value* const account = service.as_object().if_contains("account"))
        found.back()["account"] = *account;
      found.back().insert(each.as_object().begin(), each.as_object().end());
    }
  }
  return found;
}

/// A text of the row that is safe for a terminal.
std::string cell_of(const instance_row& row, std::string_view key) {
  std::string text(row.contains(key) ? std::string_view(row.at(key).as_string()) : "");
  std::ranges::replace_if(
      text, [](char one) { return one < ' ' || one > '~'; }, '?');
  return text.empty() ? "-" : text;
}

/// A server does not count the requests of queue members behind a link.
std::string requests_cell(const instance_row& row) {
  if (cell_of(row, "kind") == "queue" && cell_of(row, "id").starts_with("rid-")) return "-";
  return std::to_string(row.at("requests").to_number<std::uintmax_t>());
}

void print_instances(const std::vector<instance_row>& all) {
  std::printf("%-24s %-10s %-24s %12s %8s %8s  %s\n", "NAME", "VERSION", "INSTANCE", "REQUESTS",
              "ERRORS", "RTT ms", "NODE");
  for (const instance_row& each : all)
    std::printf("%-24s %-10s %-24s %12s %8ju %8.2f  %s\n", cell_of(each, "name").c_str(),
                cell_of(each, "version").c_str(), cell_of(each, "id").c_str(),
                requests_cell(each).c_str(), each.at("errors").to_number<std::uintmax_t>(),
                each.at("rtt_ms").to_number<double>(), cell_of(each, "node").c_str());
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
           "read the catalogue at this monitoring port, [https://]HOST:PORT, instead: with nodes "
           "and queue groups");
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
                                        : ask_catalogue(server, monitor, name);
  std::ranges::sort(found, {}, [](const instance_row& one) {
    return std::tuple(cell_of(one, "name"), cell_of(one, "id"));
  });
  if (as_json)
    for (const instance_row& each : found) std::printf("%s\n", json::serialize(each).c_str());
  else
    print_instances(found);
  if (!as_json && monitor.empty())
    std::fputs("--monitor HOST:PORT also shows nodes, and services that merely subscribe\n",
               stderr);
  return found.empty() ? exit_no_responders : exit_done;
}

}  // namespace wirebird::commands
