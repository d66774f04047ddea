#include "control/daemon/monitor/streams/streamz.hh"

#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"

#include <utility>
#include <vector>

namespace wirebird::control {

namespace streams {

namespace {

constexpr std::size_t rows_default = 250;
/// Both lists have to fit into one message to another server.
constexpr std::size_t list_bytes_max = 900 * 1024;

void add_values(json_text& out, const point& of, const value_names& names) {
  for (std::size_t i = 0; i < names.size(); ++i) out.add(names[i], of.values[i]);
}

std::string asset_json(const asset& one, const value_names& names, bool with_history) {
  protocol::json_object_writer out;
  out.add("account", one.account);
  out.add("stream", one.stream);
  out.add_unless_empty("consumer", one.consumer);
  out.add("created", one.created);
  out.add("state", name_of(one.state));
  out.add("is_leader", one.is_leader);
  add_values(out, one.history.back(), names);
  out.add_json("details", one.details);
  if (with_history) {
    out.begin_array("history");
    for (const point& each : one.history) {
      out.begin_object();
      out.add("time", each.time_ms);
      add_values(out, each, names);
      out.end_object();
    }
    out.end_array();
  }
  return std::move(out).finish();
}

void add_assets(json_text& out, const std::string& key, const std::vector<asset>& all,
                const value_names& names, const selection& wanted) {
  const auto matches = [](const std::string& name, const std::string& asked) {
    return asked.empty() || name.empty() || name == asked;
  };
  std::size_t total = 0;
  std::string list;
  for (const asset& each : all) {
    if (!matches(each.account, wanted.account) || !matches(each.stream, wanted.stream) ||
        !matches(each.consumer, wanted.consumer))
      continue;
    if (wanted.omits_internal && each.stream.starts_with("$MQTT_")) continue;
    ++total;
    if (!wanted.is_whole && (total > wanted.limit || list.size() > list_bytes_max)) continue;
    const bool is_named = each.stream == wanted.stream && each.consumer == wanted.consumer;
    list.append(list.empty() ? "\n    " : ",\n    ").append(asset_json(each, names, is_named));
  }
  out.add("total_" + key, total);
  out.add_json(key, "[" + list + "]");
}

}  // namespace

selection::selection(const query& asked)
    : account(asked.text("acc")),
      stream(asked.text("stream")),
      consumer(asked.text("consumer")),
      limit(asked.unsigned_integer("limit")),
      is_whole(lists::list_query::is_in(asked)),
      omits_internal(asked.boolean("no_internal")) {
  if (limit == 0) limit = rows_default;
}

std::string render_streamz(const sample& of, const selection& wanted, const std::string& server_id,
                           std::int64_t now_ns, bool is_stale) {
  json_text out;
  out.begin_object();
  out.add("server_id", server_id);
  out.add("now", go_time(now_ns));
  if (of.time_ms != 0) out.add("sampled", go_time(of.time_ms * 1'000'000));
  out.add("stale", is_stale);
  out.add("partial", of.is_partial);
  out.add_unless_empty("name", of.server_name);
  out.add_unless_empty("domain", of.domain);
  if (of.is_clustered) {
    out.begin_object("meta");
    out.add_unless_empty("leader", of.meta_leader);
    out.add("has_quorum", of.has_meta_quorum);
    out.end_object();
  }
  add_assets(out, "streams", of.streams, stream_values, wanted);
  add_assets(out, "consumers", of.consumers, consumer_values, wanted);
  out.end_object();
  return std::move(out).take();
}

}  // namespace streams

page_plan plan_streamz(const query& asked) {
  const auto render = [wanted = streams::selection(asked)](const snapshot& from) {
    const streams::sample none;
    return page{.body = streams::render_streamz(from.stored ? *from.stored : none, wanted,
                                                from.server.server_id, from.now_ns,
                                                from.is_engine_down())};
  };
  return lists::with_selection("streamz", asked, {{}, render});
}

}  // namespace wirebird::control
