#include "control/daemon/monitor/durability.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <cstdint>
#include <string>

namespace wirebird::control {

namespace {

/// The first worker has all links of the engine.
std::uint64_t commit_value(const snapshot& from, std::string_view name) {
  return from.counters.empty()
             ? 0
             : from.counter(std::string(commit_statistics_prefix).append(name), 0);
}

double seconds_of(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e9;
}

double sync_seconds(const snapshot& from) {
  return seconds_of(static_cast<std::int64_t>(commit_value(from, "sync_ns")));
}

double commit_wait_seconds(const snapshot& from) {
  const auto since = static_cast<std::int64_t>(commit_value(from, "waiting_since_ns"));
  return since == 0 ? 0 : seconds_of(std::max<std::int64_t>(from.monotonic_now_ns - since, 0));
}

const char* sync_mode(const snapshot& from, const boost::json::value& config) {
  if (commit_value(from, "is_on") != 0) return "group_commit";
  return flag_at(config, "/sync_always") ? "always" : "interval";
}

}  // namespace

boost::json::object describe_durability(const snapshot& from, const boost::json::value& config) {
  boost::json::object all;
  all["mode"] = sync_mode(from, config);
  if (commit_value(from, "is_on") == 0) return all;
  all["barrier"] = commit_value(from, "has_barrier") != 0;
  for (const char* const name :
       {"syncs", "failed_syncs", "messages", "unsynced_messages", "dropped_messages", "held_bytes"})
    all[name] = commit_value(from, name);
  const auto syncs = static_cast<double>(std::max<std::uint64_t>(commit_value(from, "syncs"), 1));
  all["sync_seconds"] = sync_seconds(from);
  all["seconds_per_sync"] = sync_seconds(from) / syncs;
  all["messages_per_sync"] = static_cast<double>(commit_value(from, "messages")) / syncs;
  all["wait_seconds"] = commit_wait_seconds(from);
  return all;
}

void add_durability_metrics(metrics_text& out, const snapshot& from, const engine_query& varz) {
  if (!from.server.engine.is_on()) return;
  const boost::json::value response = json_or_null(varz.response);
  const boost::json::value& config = json_at(response, "/data/jetstream/config");
  const bool is_on = commit_value(from, "is_on") != 0;
  if (is_on || config.is_object()) {
    out.begin("commit_info", metric_type::gauge,
              "when streams are synced: group_commit, always or interval; the value is always 1");
    out.add({{"mode", sync_mode(from, config)}}, std::uint64_t{1});
  }
  if (!is_on) return;
  const auto add = [&](const char* name, metric_type type, const char* help, const char* value) {
    out.begin(name, type, help);
    out.add({}, commit_value(from, value));
  };
  add("commit_barrier", metric_type::gauge,
      "1 if the storage engine removes data only after its replacement is on the disk",
      "has_barrier");
  add("commit_syncs_total", metric_type::counter, "syncs of the store", "syncs");
  out.begin("commit_sync_seconds_total", metric_type::counter, "time that these syncs have taken");
  out.add({}, sync_seconds(from));
  add("commit_failed_syncs_total", metric_type::counter, "syncs of the store that have failed",
      "failed_syncs");
  add("commit_messages_total", metric_type::counter,
      "messages of the storage engine that have waited for the disk", "messages");
  add("commit_unsynced_messages_total", metric_type::counter,
      "deliveries and Raft entries that left before their sync because too much was held",
      "unsynced_messages");
  add("commit_dropped_messages_total", metric_type::counter,
      "held messages that were dropped: a failed sync, a full hold, or the end of the engine",
      "dropped_messages");
  add("commit_held_bytes", metric_type::gauge, "memory of the messages that wait for the disk",
      "held_bytes");
  out.begin("commit_wait_seconds", metric_type::gauge,
            "how long the oldest sync that a message waits for has taken so far");
  out.add({}, commit_wait_seconds(from));
}

}  // namespace wirebird::control
