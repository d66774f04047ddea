// wirebird reload, status
#include "control/commands/commands.hh"
#include "control/commands/server/managed_server.hh"
#include "control/config/letters.hh"

#include <algorithm>
#include <cstdio>
#include <thread>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace {

/// $NATS_URL and $NATS_CONTEXT alone choose no server: a reload after an edit is meant for this
/// machine.
std::unique_ptr<managed_server> named_server(const std::vector<std::string>& words,
                                             const connect_options& options) {
  if (!options.is_given()) return local_server(words.empty() ? "" : words.front());
  if (!words.empty()) throw failure("name either a process or a server to connect to", exit_usage);
  return remote_server(options);
}

/// An error of the configuration has one line for each finding.
std::string terminal_lines(const std::string& text) {
  std::string safe;
  for (const std::string& line : config::split(text, '\n'))
    safe.append(safe.empty() ? "" : "\n").append(terminal_text(line));
  return safe;
}

void print_status(const server_status& of) {
  std::printf("server:      %s\nversion:     %s\nstate:       %s%s%s\n",
              terminal_text(of.name).c_str(), terminal_text(of.version).c_str(), of.state.c_str(),
              of.health_error.empty() ? "" : ": ", terminal_text(of.health_error).c_str());
  if (of.has_reload_failed)
    std::printf("last reload: failed: %s\n", of.reload_error.empty()
                                                 ? "see the server's log"
                                                 : terminal_lines(of.reload_error).c_str());
}

void print_status_json(const server_status& of) {
  boost::json::object document{{"server", of.name},
                               {"version", of.version},
                               {"state", of.state},
                               {"last_reload_failed", of.has_reload_failed}};
  if (!of.health_error.empty()) document["health_error"] = of.health_error;
  if (!of.reload_error.empty()) document["reload_error"] = of.reload_error;
  std::printf("%s\n", boost::json::serialize(document).c_str());
}

bool is_transient(const server_status& of) {
  return of.state == "starting" || of.state == "not_ready" || of.state == "reloading";
}

/// returns: the first lasting state, or the latest one before `end`.
server_status settled_status(managed_server& server, managed_server::clock::time_point end) {
  constexpr std::chrono::milliseconds interval{100};
  server_status latest = server.status(end);
  while (is_transient(latest) && managed_server::clock::now() + interval < end) {
    std::this_thread::sleep_for(interval);
    try {
      latest = server.status(end);
    } catch (const failure& why) {
      if (why.code != exit_timeout) throw;
    }
  }
  return latest;
}

}  // namespace

failure reload_failure(const std::string& name, const std::string& error) {
  return failure("the reload of " + terminal_text(name) + " has failed: " + terminal_lines(error));
}

int reload(const std::vector<std::string>& arguments) {
  connect_options options;
  double seconds = 60;
  command_line line(
      "reload [PID|FILE]",
      "Makes a server read its configuration again, and waits for the result. Name a process by\n"
      "its PID or PID file, or nothing for the only server on this machine. With --server, log in\n"
      "as a user of the system account. Exit code 1: the reload has failed; 4: no result in time.");
  line.add_duration("timeout,t", seconds,
                    "how long to wait for the result; 0: for ever (default: 60s)");
  options.add_to(line);
  const auto server = named_server(line.parse(arguments, 0, 1), options);
  std::printf("Reloaded the configuration of %s\n",
              terminal_text(server->reload(end_after(seconds))).c_str());
  return exit_done;
}

int status(const std::vector<std::string>& arguments) {
  connect_options options;
  double seconds = 10;
  bool as_json = false;
  command_line line(
      "status [PID|FILE]",
      "Waits until a server has finished its start or reload, and prints its state. Name the "
      "server\n"
      "as for reload, or give --server its monitoring port, [http://|https://]HOST:PORT. Exit "
      "code\n"
      "0: it is ready, and its last reload has not failed; 4: not ready in time; 1: otherwise.");
  line.add_duration("timeout,t", seconds, "how long to wait; 0: for ever (default: 10s)");
  line.add("json", as_json, "print a JSON object");
  options.add_to(line);
  options.add_monitor_login_to(line);
  const auto server = named_server(line.parse(arguments, 0, 1), options);
  const server_status found = settled_status(*server, end_after(seconds));
  (as_json ? print_status_json : print_status)(found);
  if (is_transient(found)) return exit_timeout;
  return found.state == "ready" && !found.has_reload_failed ? exit_done : exit_failure;
}

}  // namespace wirebird::commands
