#include "control/daemon/monitor/engine.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/durability.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

using namespace std::chrono_literals;

/// returns: the member as an object; an empty one if it is none.
boost::json::object take_engine_member(boost::json::value from, std::string_view key) {
  boost::json::value* const member =
      from.is_object() ? from.get_object().if_contains(key) : nullptr;
  return member != nullptr && member->is_object() ? std::move(member->get_object())
                                                  : boost::json::object();
}

/// `part`: `data` or `error`.
boost::json::object engine_response(const engine_query& asked, std::string_view part = "data") {
  return take_engine_member(json_or_null(asked.response), part);
}

void add_engine_members(json_text& out, const boost::json::object& members) {
  for (const auto& [key, content] : members) {
    const boost::json::array* const list = content.if_array();
    if (content.is_object()) {
      out.begin_object(key);
      add_engine_members(out, content.get_object());
      out.end_object();
    } else if (list != nullptr && std::ranges::all_of(*list, &boost::json::value::is_object)) {
      out.begin_array(key);
      for (const boost::json::value& each : *list) {
        out.begin_object();
        add_engine_members(out, each.get_object());
        out.end_object();
      }
      out.end_array();
    } else if (content.is_string()) {
      out.add(key, std::string_view(content.get_string()));
    } else if (content.is_double()) {
      out.add(key, content.get_double());
    } else {
      out.add_json(key, boost::json::serialize(content));
    }
  }
}

std::string engine_json(const boost::json::object& members, std::size_t indent) {
  json_text out(indent);
  out.begin_object();
  add_engine_members(out, members);
  out.end_object();
  return std::move(out).take();
}

/// `jsz`: a whole response.
bool shows_leader(const boost::json::value& jsz) {
  const boost::json::value& data = json_at(jsz, "/data");
  const boost::json::value& group = json_at(data, "/meta_cluster");
  return data.is_object() && !flag_at(data, "/disabled") &&
         (group.is_null() || json_at(group, "/leader") == json_at(jsz, "/server/name"));
}

std::shared_ptr<engine_query> make_engine_query(std::string name, std::string options,
                                                std::chrono::seconds timeout) {
  return std::make_shared<engine_query>(engine_query{std::move(name), std::move(options), timeout});
}

/// An account that is removed or loses JetStream keeps its files, and the engine reports each of
/// its streams as an error. A restart would not change that.
void drop_errors_of_closed_accounts(boost::json::array& errors, const account_directory& accounts) {
  const auto account_of = [](const boost::json::value& error) {
    return text_at(error, "/account");
  };
  std::set<std::string> named;
  for (const boost::json::value& each : errors) named.insert(account_of(each));
  std::set<std::string_view> closed;
  for (const account_directory::entry& each : accounts.all())
    if (!each.name.empty() && named.contains(each.name) &&
        (each.is_removed || flag_at(json_or_null(each.json), "/no_jetstream")))
      closed.insert(each.name);
  const auto is_closed = [&](const auto& error) { return closed.contains(account_of(error)); };
  errors.erase(std::remove_if(errors.begin(), errors.end(), is_closed), errors.end());
}

/// returns: the engine's response to a probe without `details` that fails with this error.
boost::json::object brief_health(const boost::json::value& error, unsigned status) {
  return {{"status", status == 503 ? "unavailable" : "error"},
          {"status_code", status},
          {"error", json_at(error, "/error")}};
}

}  // namespace

const char* engine_silence(const snapshot& from) {
  return from.server.engine.id.empty() ? "the storage engine is not ready"
                                       : "the storage engine does not answer";
}

std::shared_ptr<engine_query> engine_jsz_query(const query& asked) {
  protocol::json_object_writer options;
  options.add_if_set("account", asked.text("acc"));
  for (const auto& [parameter, key] :
       {std::pair{"accounts", "accounts"}, std::pair{"streams", "streams"},
        std::pair{"consumers", "consumer"}, std::pair{"direct-consumers", "direct_consumer"},
        std::pair{"config", "config"}, std::pair{"raft", "raft"},
        std::pair{"stream-leader-only", "stream_leader_only"}})
    if (asked.boolean(parameter)) options.add(key, true);
  // Their sum has overflowed in nats-server.
  for (const char* const name : {"offset", "limit"})
    options.add_unless_zero(name, std::clamp<std::int64_t>(asked.integer(name), 0, INT32_MAX / 2));
  auto jsz_query = make_engine_query("JSZ", std::move(options).finish(), 10s);
  // A follower would not answer the option `leader_only` at all, just like an engine that hangs.
  jsz_query->is_for_leader = asked.boolean("leader-only");
  return jsz_query;
}

bool is_engine_leader(const engine_query& jsz) {
  return shows_leader(json_or_null(jsz.response));
}

page render_engine_jsz(const snapshot& from, const engine_query& asked) {
  boost::json::value whole = json_or_null(asked.response);
  if (asked.is_for_leader && !asked.response.empty() && !shows_leader(whole))
    throw bad_query(std::string(not_leader_error));
  boost::json::object data = take_engine_member(std::move(whole), "data");
  if (!data.empty()) {
    data["server_id"] = from.server.server_id;
    boost::json::object durability = describe_durability(from, data["config"]);
    data["wirebird"].emplace_object()["durability"] = std::move(durability);
    return {.body = engine_json(data, 2)};
  }
  boost::json::object error = engine_response(asked, "error");
  if (const auto* const description = error["description"].if_string())
    throw bad_query(std::string(*description));
  return {.status = 503, .body = engine_json({{"error", engine_silence(from)}}, 0)};
}

page render_engine_account_jsz(const snapshot& from, const engine_query& jsz,
                               const std::string& account) {
  if (!from.server.engine.is_on()) throw bad_query("jetstream not enabled");
  if (jsz.response.empty()) throw bad_query(engine_silence(from));
  boost::json::object data = engine_response(jsz);
  for (const boost::json::value& each : list_at(data["account_details"]))
    if (json_at(each, "/id") == boost::json::value(account))
      return {.body = engine_json(each.get_object(), 0)};
  throw bad_query("account " + go_quoted(account) +
                  (from.accounts->has(account) ? " not jetstream enabled" : " not found"));
}

std::shared_ptr<engine_query> engine_raftz_query(const query& asked) {
  protocol::json_object_writer options;
  options.add_if_set("account", asked.text("acc"));
  options.add_if_set("group", asked.text("group"));
  auto raftz_query = make_engine_query("RAFTZ", std::move(options).finish(), 2s);
  raftz_query->is_optional = true;
  return raftz_query;
}

std::shared_ptr<engine_query> engine_ipqueuesz_query(const query& asked) {
  protocol::json_object_writer options;
  options.add("all", asked.boolean("all"));
  options.add_if_set("filter", asked.text("queues"));
  auto queues_query = make_engine_query("IPQUEUESZ", std::move(options).finish(), 2s);
  queues_query->is_optional = true;
  return queues_query;
}

page render_engine_data(const engine_query& asked) {
  return {.body = engine_json(engine_response(asked), 3)};
}

std::shared_ptr<engine_query> engine_varz_query() {
  auto varz_query = make_engine_query("VARZ", "", 2s);
  varz_query->is_optional = true;
  return varz_query;
}

void add_engine_object(json_text& out, const char* key, const engine_query& asked) {
  boost::json::object members = take_engine_member(engine_response(asked), key);
  out.begin_object(key);
  add_engine_members(out, members);
  out.end_object();
}

void add_engine_statistics(json_text& out, const engine_query& varz) {
  boost::json::object members = take_engine_member(engine_response(varz), "jetstream");
  if (members.empty()) return;
  if (boost::json::object* const config = members["config"].if_object()) config->erase("store_dir");
  out.begin_object("jetstream");
  add_engine_members(out, members);
  out.end_object();
}

std::uint64_t memory_with_engine(const snapshot& from, const engine_query& varz) {
  return from.memory_bytes + number_at(json_or_null(varz.response), "/data/mem");
}

void add_engine_state(json_text& out, const snapshot& from) {
  const protocol::plane::engine_settings& engine = from.server.engine;
  if (!engine.is_on()) return;
  out.begin_object("engine");
  out.add("version", engine.version);
  out.add("ready", !engine.id.empty());
  out.add_unless_empty("server_id", engine.id);
  out.add("restarts", engine.restarts);
  out.add("silent", from.is_engine_silent);
  out.add("disk_full", engine.is_disk_full);
  out.end_object();
}

void add_engine_metrics(metrics_text& out, const snapshot& from, const engine_query& varz) {
  const protocol::plane::engine_settings& engine = from.server.engine;
  if (!engine.is_on()) return;
  const auto add = [&out](const char* name, metric_type type, const char* help,
                          std::uint64_t value) {
    out.begin(name, type, help);
    out.add({}, value);
  };
  const boost::json::value response = json_or_null(varz.response);
  const boost::json::value& jetstream = json_at(response, "/data/jetstream");
  const bool is_up = jetstream.is_object() && !jetstream.get_object().empty();
  add("engine_up", metric_type::gauge, "1 if the storage engine is ready and answers within 2 s",
      is_up ? 1 : 0);
  add("engine_restarts_total", metric_type::counter, "restarts of the storage engine",
      engine.restarts);
  add("engine_disk_full", metric_type::gauge,
      "1 while publishes to streams are refused because the disk is full",
      engine.is_disk_full ? 1 : 0);
  if (!is_up) return;
  add("engine_resident_memory_bytes", metric_type::gauge, "resident memory of the storage engine",
      number_at(response, "/data/mem"));
  out.begin("engine_stored_bytes", metric_type::gauge, "size of the streams on this server");
  out.add({{"storage", "file"}}, number_at(jetstream, "/stats/storage"));
  out.add({{"storage", "memory"}}, number_at(jetstream, "/stats/memory"));
  out.begin("engine_store_limit_bytes", metric_type::gauge,
            "size that the streams may have: max_file_store or max_memory_store");
  out.add({{"storage", "file"}}, number_at(jetstream, "/config/max_storage"));
  out.add({{"storage", "memory"}}, number_at(jetstream, "/config/max_memory"));
  add("engine_api_requests_total", metric_type::counter,
      "JetStream API requests since the engine started", number_at(jetstream, "/stats/api/total"));
  add("engine_api_errors_total", metric_type::counter,
      "JetStream API requests that failed since the engine started",
      number_at(jetstream, "/stats/api/errors"));
}

std::shared_ptr<engine_query> engine_account_query(const std::string& account) {
  protocol::json_object_writer options;
  options.add("account", account);
  return make_engine_query("ACCOUNTZ", std::move(options).finish(), 2s);
}

bool is_jetstream_enabled(const engine_query& account) {
  return flag_at(json_or_null(account.response), "/data/account_detail/jetstream_enabled");
}

std::shared_ptr<engine_query> engine_healthz_query(const query& asked) {
  protocol::json_object_writer options;
  // nats-server 2.9.10 knows this parameter only by its older name.
  const bool is_enough_to_run = asked.boolean("js-enabled") || asked.boolean("js-enabled-only");
  for (const char* const name : {"js-enabled", "js-enabled-only"})
    if (is_enough_to_run) options.add(name, true);
  if (asked.boolean("js-server-only") || is_enough_to_run) options.add("js-server-only", true);
  if (asked.boolean("js-meta-only")) options.add("js-meta-only", true);
  // Without details the engine stops at its first error, which engine_failure() may ignore.
  if (asked.boolean("details") || asked.text("account").empty()) options.add("details", true);
  for (const char* const name : {"account", "stream", "consumer"})
    options.add_if_set(name, asked.text(name));
  return make_engine_query("HEALTHZ", std::move(options).finish(), 5s);
}

std::optional<page> engine_failure(const snapshot& from, const engine_query& asked,
                                   health_format format) {
  if (!from.server.engine.is_on()) return std::nullopt;
  boost::json::object health = engine_response(asked);
  if (health.empty()) health = {{"status", "unavailable"}, {"error", engine_silence(from)}};
  if (health["status"] == "ok") return std::nullopt;
  const std::int64_t* const said = health["status_code"].if_int64();
  const unsigned status =
      said != nullptr && *said >= 400 && *said < 600 ? static_cast<unsigned>(*said) : 503;
  health["status_code"] = status;
  if (boost::json::value* const errors = health.if_contains("errors");
      errors != nullptr && errors->is_array() && !format.is_for_one_account) {
    drop_errors_of_closed_accounts(errors->get_array(), *from.accounts);
    if (errors->get_array().empty()) return std::nullopt;
    if (!format.with_details) health = brief_health(errors->get_array().front(), status);
  }
  if (!format.with_code) health.erase("status_code");
  return page{.status = status,
              .content_type = "text/plain; charset=utf-8",
              .body = engine_json(health, 0)};
}

}  // namespace wirebird::control
