// A server that is reached through its client port or its monitoring port.
#include "control/commands/command_line.hh"
#include "control/commands/server/managed_server.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <utility>

namespace wirebird::commands {

namespace {

server_status status_of(const boost::json::value& varz, const boost::json::value& healthz) {
  if (text_at(varz, "/server_id").empty()) throw failure("the response does not describe a server");
  const boost::json::value& own = json_at(varz, "/wirebird");
  server_status status{.name = text_at(varz, "/server_name"),
                       .version = text_at(own.is_object() ? own : varz, "/version"),
                       .state = text_at(healthz, "/status") == "ok" ? "ready" : "not_ready",
                       .has_reload_failed = flag_at(own, "/last_reload_failed")};
  if (flag_at(own, "/lame_duck"))
    status.state = "lame_duck";
  else
    status.health_error = text_at(healthz, "/error");
  return status;
}

class server_by_system_account final : public managed_server {
 public:
  explicit server_by_system_account(connect_settings settings)
      : settings_(std::move(settings)), connection_(settings_) {}

  std::string reload(clock::time_point end) override {
    std::string name = connection_.current().info().server_name;
    const boost::json::value response = ask("RELOAD", end);
    const boost::json::value& error = json_at(response, "/error");
    if (!error.is_null()) throw reload_failure(name, text_at(error, "/description"));
    return name;
  }

  server_status status(clock::time_point end) override {
    const boost::json::value varz = ask("VARZ", end);
    const boost::json::value healthz = ask("HEALTHZ", end);
    return status_of(json_at(varz, "/data"), json_at(healthz, "/data"));
  }

 private:
  boost::json::value ask(const std::string& kind, clock::time_point end) {
    const std::string inbox = settings_.new_inbox();
    const std::string id = connection_.current().info().server_id;
    connection_.subscribe(inbox, "");
    connection_.publish("$SYS.REQ.SERVER." + id + '.' + kind, inbox, "", "");
    std::optional<message> response;
    while ((response = connection_.next(end)) && response->subject != inbox) {
    }
    if (!response) throw failure("the server has not responded in time", exit_timeout);
    boost::json::value whole = json_or_null(response->body);
    if (!json_at(whole, "/server").is_null()) return whole;
    throw failure("the server does not serve " + kind +
                      " to this client: log in as a user of the system account",
                  response->means_no_responders() ? exit_no_responders : exit_failure);
  }

  connect_settings settings_;
  connection connection_;
};

class server_by_monitoring final : public managed_server {
 public:
  explicit server_by_monitoring(const connect_options& options)
      : client_({options.monitor_endpoint(options.urls().front())}, options.monitor_tls()) {}

  std::string reload(clock::time_point) override {
    throw failure(
        "a monitoring port cannot reload a server: name its PID, or its client port and a user of "
        "the system account",
        exit_usage);
  }

  server_status status(clock::time_point end) override {
    const auto varz = get("/varz", end);
    if (varz.status == 503)
      return {.name = "the server", .state = "not_ready", .health_error = varz.summary()};
    if (varz.status != 200) throw failure("/varz: " + monitor_status(varz.status));
    return status_of(json_or_null(varz.body), json_or_null(get("/healthz", end).body));
  }

 private:
  control::http_client::answer get(const std::string& target, clock::time_point end) {
    using std::chrono::milliseconds;
    const auto left = std::chrono::ceil<milliseconds>(end - clock::now());
    try {
      return client_.ask(boost::beast::http::verb::get, target, {},
                         std::max(left, milliseconds(1)));
    } catch (const std::runtime_error& why) {
      throw failure(why.what(), clock::now() >= end ? exit_timeout : exit_failure);
    }
  }

  control::http_client client_;
};

}  // namespace

std::unique_ptr<managed_server> remote_server(const connect_options& options) {
  const std::string only_url = options.urls().size() == 1 ? options.urls().front() : "";
  if (only_url.starts_with("http://") || only_url.starts_with("https://"))
    return std::make_unique<server_by_monitoring>(options);
  try {
    return std::make_unique<server_by_system_account>(options.settings());
  } catch (const http_port_failure&) {
    // A bare address may name either port, as it does for `pub` and for `top`.
    if (only_url.empty() || only_url.find("://") != only_url.npos ||
        only_url.find(',') != only_url.npos)
      throw;
    return std::make_unique<server_by_monitoring>(options);
  }
}

}  // namespace wirebird::commands
