// wirebird check
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/top/findings_text.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace {

boost::json::value read_findingz(control::http_client& server) {
  const auto answer = server.ask(boost::beast::http::verb::get, "/findingz", {}, findingz_limit);
  if (answer.status == 404)
    throw failure(
        "this server makes no findings: ask a node of the tier that runs Wirebird 0.9 or later");
  if (answer.status != 200) throw failure("/findingz: " + monitor_status(answer.status));
  boost::json::value page = json_or_null(answer.body);
  if (!json_at(page, "/findings").is_array()) throw failure("the response has no findings");
  return page;
}

/// A node counts as silent, and a link as down, only after some seconds.
boost::json::value settled_findingz(control::http_client& server, double seconds) {
  constexpr std::chrono::milliseconds pause(750);
  const auto start = std::chrono::steady_clock::now();
  boost::json::value page = read_findingz(server);
  while (!flag_at(page, "/complete") &&
         std::chrono::duration<double>(std::chrono::steady_clock::now() + pause - start).count() <
             seconds) {
    std::this_thread::sleep_for(pause);
    page = read_findingz(server);
  }
  return page;
}

/// Removes the findings of these kinds. returns: the exit code for the others.
exit_code judge_findings(boost::json::object& page, const std::vector<std::string>& ignored) {
  boost::json::array kept;
  exit_code code = exit_done;
  for (boost::json::value& each : page["findings"].get_array()) {
    if (std::ranges::contains(ignored, text_at(each, "/kind"))) continue;
    if (is_active_finding(each))
      code =
          std::max(code, text_at(each, "/severity") == "critical" ? exit_critical : exit_warning);
    kept.push_back(std::move(each));
  }
  page["findings"] = std::move(kept);
  page["status"] = code == exit_done ? "ok" : code == exit_warning ? "warning" : "critical";
  return code;
}

}  // namespace

int check_tier(const std::vector<std::string>& arguments) {
  std::string server = "127.0.0.1:8222";
  connect_options monitoring;
  std::vector<std::string> ignored;
  double seconds = 10;
  bool as_json = false;
  command_line line(
      "check",
      "Says what is wrong with the servers, links, streams, services and clients of a tier.\n"
      "Exit code 0: nothing; 5: only warnings; 6: something critical; 4: nothing so far, but a\n"
      "server has not answered in time; 1: the findings cannot be read.");
  line.add("server,s", value_of(server, "URL"),
           "monitoring port of one server, [https://]HOST:PORT (default: 127.0.0.1:8222)");
  line.add("ignore", value_of(ignored, "KIND"),
           "leave out the findings of this kind; may be repeated");
  line.add_duration("timeout,t", seconds,
                    "how long to wait for the answers of all servers (default: 10s)");
  line.add("json", as_json, "print the JSON object of /findingz");
  monitoring.add_monitoring_to(line);
  static_cast<void>(line.parse(arguments, 0, 0));
  control::http_client client({monitoring.monitor_endpoint(server)}, monitoring.monitor_tls());
  boost::json::value page = settled_findingz(client, seconds);
  exit_code code = judge_findings(page.get_object(), ignored);
  if (code == exit_done && !flag_at(page, "/complete")) code = exit_timeout;
  if (as_json) {
    std::printf("%s\n", boost::json::serialize(page).c_str());
  } else {
    if (!list_at(page, "/findings").empty()) print_findings(page, true);
    print_unchecked(page);
    if (code == exit_done)
      std::puts(list_at(page, "/unchecked").empty()
                    ? "Nothing needs attention."
                    : "Nothing needs attention on the other nodes.");
    if (code == exit_timeout)
      std::puts("There is no finding so far, but the check is not complete.");
  }
  if (std::fflush(stdout) != 0) throw failure("cannot write the output");
  return code;
}

}  // namespace wirebird::commands
