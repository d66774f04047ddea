#include "control/daemon/monitor/streams/sample.hh"

#include "protocol/json_access.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>

namespace wirebird::control::streams {

namespace {

using boost::json::value;
using protocol::json_object_writer;

constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t history_ms = 60 * minute_ms;
/// Of older points, one a minute stays.
constexpr std::size_t recent_points = 30;
/// A Raft leader hears from each follower once a second.
constexpr std::uint64_t replica_silence_max_ns = 5'000'000'000;
/// A consumer is behind when a message has waited this long. It is the default of `ack_wait`, which
/// is how long a reader may take for one message.
constexpr std::int64_t waiting_ms_max = 30'000;
/// An MQTT session or an ephemeral consumer may be without a reader by design, so it is behind only
/// with this many waiting messages.
constexpr std::uint64_t unattended_backlog_min = 1000;
/// Of subjects, replicas and sources.
constexpr std::size_t listed_max = 8;

std::span<const value> first_elements(const value& list) {
  return {list_at(list).data(), std::min(list_at(list).size(), listed_max)};
}

/// Copies texts, lists of texts and positive numbers.
void copy_members(json_object_writer& out, const value& from,
                  std::initializer_list<const char*> keys) {
  for (const std::string key : keys) {
    const value& content = json_at(from, '/' + key);
    std::vector<std::string> texts;
    for (const value& each : first_elements(content)) texts.push_back(name_at(each));
    if (texts.size() < list_at(content).size()) texts.emplace_back("…");
    out.add_if_set(key, texts);
    out.add_unless_empty(key, name_at(content));
    out.add_unless_zero(key, number_at(content));
  }
}

bool is_reachable(const value& replica) {
  const std::uint64_t silence_ns = number_at(replica, "/active");  // 0: never heard
  return !flag_at(replica, "/offline") && silence_ns < replica_silence_max_ns &&
         (silence_ns > 0 || flag_at(replica, "/current"));
}

/// A leader keeps its role for up to 20 s after it has lost its followers.
condition condition_of_group(const value& group, const std::string& own_name) {
  const std::string leader = name_at(group, "/leader");
  if (leader.empty()) return condition::no_quorum;
  if (leader != own_name) return condition::ok;
  const boost::json::array& followers = list_at(group, "/replicas");
  const auto reachable = std::ranges::count_if(followers, is_reachable);
  if (2 * (reachable + 1) <= std::ssize(followers) + 1) return condition::no_quorum;
  return reachable < std::ssize(followers) ? condition::degraded : condition::ok;
}

/// The engine reports no times of messages. But a consumer delivers in order, so a message that
/// waited at an earlier point still waits if fewer have been delivered since than waited then.
/// returns: the time since the earliest such point, which is a lower bound of the message's age.
std::int64_t oldest_waiting_ms(const std::vector<point>& history) {
  const point& now = history.back();
  const auto rise = [](std::uint64_t from, std::uint64_t to) { return to - std::min(from, to); };
  std::int64_t since_ms = now.time_ms;
  for (const point& each : history | std::views::reverse) {
    // The first count includes redeliveries, and the second the messages that a filter has skipped.
    const std::uint64_t delivered =
        std::min(rise(each[consumer_value::delivered], now[consumer_value::delivered]),
                 rise(each.delivered_stream_seq, now.delivered_stream_seq));
    if (each[consumer_value::pending] <= delivered) break;
    since_ms = each.time_ms;
  }
  return now.time_ms - since_ms;
}

bool is_behind(const asset& consumer) {
  const bool needs_reader = consumer.is_durable && !consumer.stream.starts_with("$MQTT_");
  return consumer.waiting_ms >= waiting_ms_max &&
         (needs_reader ||
          consumer.history.back()[consumer_value::pending] >= unattended_backlog_min);
}

double share_of(const value& used, const value& limit) {
  return number_at(limit) == 0
             ? 0
             : static_cast<double>(number_at(used)) / static_cast<double>(number_at(limit));
}

/// returns: the limit that would refuse another message of average size, or an empty text.
std::string_view reached_limit(const value& server, const value& account, const value& stream) {
  const value& config = json_at(stream, "/config");
  const value& state = json_at(stream, "/state");
  const std::uint64_t average =
      number_at(state, "/bytes") / std::max<std::uint64_t>(number_at(state, "/messages"), 1);
  const auto exceeds = [](const value& used, std::uint64_t added, const value& limit) {
    return number_at(limit) > 0 && number_at(used) + added > number_at(limit);
  };
  // With `discard: old`, a stream at its own limit makes room for each new message.
  const bool refuses = name_at(config, "/discard") == "new";
  if (exceeds(json_at(state, "/messages"), 1, json_at(config, "/max_msgs")))
    return refuses ? "max_msgs" : "";
  if (exceeds(json_at(state, "/bytes"), average, json_at(config, "/max_bytes")))
    return refuses ? "max_bytes" : "";
  const std::string kind = name_at(config, "/storage") == "memory" ? "memory" : "storage";
  // Of an account, JSZ reports the limit under this name.
  if (exceeds(json_at(account, '/' + kind), average, json_at(account, "/reserved_" + kind)))
    return "account";
  return exceeds(json_at(server, '/' + kind), average, json_at(server, "/config/max_" + kind))
             ? "server"
             : "";
}

void add_sources(json_object_writer& out, const value& stream) {
  const value& mirror = json_at(stream, "/mirror");
  out.begin_array("sources");
  for (const value& each : mirror.is_object() ? std::span<const value>(&mirror, 1)
                                              : first_elements(json_at(stream, "/sources"))) {
    out.begin_object();
    out.add("name", name_at(each, "/name"));
    out.add("lag", number_at(each, "/lag"));
    out.add_unless_empty("error", name_at(each, "/error/description"));
    out.end_object();
  }
  out.end_array();
}

/// Only a consumer's leader counts its backlog. A follower can derive it from the sequence numbers
/// if the consumer has reached the end, or gets every message of a stream without gaps.
std::optional<std::uint64_t> backlog_on_follower(const value& stream, const value& consumer) {
  const value& state = json_at(stream, "/state");
  const std::uint64_t last = number_at(state, "/last_seq");
  const std::uint64_t messages = number_at(state, "/messages");
  const std::uint64_t delivered = number_at(consumer, "/delivered/stream_seq");
  if (delivered >= last || messages == 0) return 0;
  const value& config = json_at(consumer, "/config");
  const value& filter = json_at(config, "/filter_subject");
  const value& of_stream = json_at(stream, "/config");
  const boost::json::array& subjects = list_at(of_stream, "/subjects");
  const bool has_only_filter = subjects.size() == 1 && subjects.front() == filter &&
                               list_at(of_stream, "/sources").empty() &&
                               json_at(of_stream, "/subject_transform").is_null();
  const bool gets_all = (filter.is_null() || name_at(filter) == ">" || has_only_filter) &&
                        list_at(config, "/filter_subjects").empty() &&
                        name_at(config, "/deliver_policy") == "all";
  if (!gets_all || number_at(state, "/first_seq") + messages != last + 1) return std::nullopt;
  return std::min(messages, last - delivered);
}

class asset_reader {
 public:
  asset_reader(sample& into, const sample& previous) : into_(into) {
    for (const auto* list : {&previous.streams, &previous.consumers})
      for (const asset& each : *list) earlier_.emplace(key_of(each), &each);
  }

  void read_stream(const value& server, const value& account, const value& stream) {
    if (is_full()) return;
    const value& config = json_at(stream, "/config");
    const value& state = json_at(stream, "/state");
    asset parsed;
    parsed.account = name_at(account, "/id");
    parsed.stream = name_at(stream, "/name");
    parsed.created = name_at(stream, "/created");
    json_object_writer out;
    const std::uint64_t lag = read_group(out, parsed, json_at(stream, "/cluster"));
    continue_history(parsed, {number_at(state, "/messages"), number_at(state, "/bytes"),
                              number_at(state, "/last_seq"), lag});
    parsed.limit_ratio =
        std::max(share_of(json_at(state, "/messages"), json_at(config, "/max_msgs")),
                 share_of(json_at(state, "/bytes"), json_at(config, "/max_bytes")));
    const std::string_view limit = reached_limit(server, account, stream);
    if (!limit.empty()) parsed.state = std::min(parsed.state, condition::full);
    out.add_unless_empty("reached_limit", limit);
    out.add("limit_ratio", parsed.limit_ratio);
    copy_members(out, config,
                 {"subjects", "storage", "retention", "discard", "num_replicas", "max_msgs",
                  "max_bytes", "max_age", "max_msgs_per_subject", "max_msg_size", "max_consumers"});
    copy_members(out, state, {"first_seq", "last_ts", "num_subjects", "consumer_count"});
    add_sources(out, stream);
    parsed.details = std::move(out).finish();
    into_.streams.push_back(std::move(parsed));
    for (const value& each : list_at(stream, "/consumer_detail"))
      if (!is_full()) read_consumer(into_.streams.back(), stream, each);
  }

 private:
  using asset_key = std::array<std::string_view, 4>;
  static asset_key key_of(const asset& one) {
    return {one.account, one.stream, one.consumer, one.created};
  }

  [[nodiscard]] bool is_full() const noexcept {
    return into_.streams.size() + into_.consumers.size() >= assets_max;
  }

  void read_consumer(const asset& stream, const value& listed_stream, const value& consumer) {
    const value& config = json_at(consumer, "/config");
    asset parsed;
    parsed.account = stream.account;
    parsed.stream = stream.stream;
    parsed.consumer = name_at(consumer, "/name");
    parsed.created = name_at(consumer, "/created");
    parsed.is_durable = json_at(config, "/durable_name").is_string();
    json_object_writer out;
    read_group(out, parsed, json_at(consumer, "/cluster"));
    const std::optional<std::uint64_t> pending = parsed.is_leader
                                                     ? number_at(consumer, "/num_pending")
                                                     : backlog_on_follower(listed_stream, consumer);
    if (!pending) out.add("pending_unknown", true);
    continue_history(parsed, {pending.value_or(0), number_at(consumer, "/num_ack_pending"),
                              number_at(consumer, "/num_redelivered"),
                              number_at(consumer, "/delivered/consumer_seq")});
    parsed.history.back().delivered_stream_seq = number_at(consumer, "/delivered/stream_seq");
    if (parsed.is_leader) {
      parsed.waiting_ms = oldest_waiting_ms(parsed.history);
      out.add("oldest_waiting_seconds", parsed.waiting_ms / 1000);
    }
    if (flag_at(consumer, "/paused"))
      parsed.state = std::min(parsed.state, condition::paused);
    else if (is_behind(parsed))
      parsed.state = std::min(parsed.state, condition::behind);
    out.add("durable", parsed.is_durable);
    out.add("ack_floor", number_at(consumer, "/ack_floor/stream_seq"));
    copy_members(out, config,
                 {"filter_subject", "filter_subjects", "deliver_subject", "ack_policy", "ack_wait",
                  "max_deliver", "max_ack_pending", "description"});
    copy_members(out, consumer, {"num_waiting"});
    copy_members(out, json_at(consumer, "/delivered"), {"last_active"});
    parsed.details = std::move(out).finish();
    into_.consumers.push_back(std::move(parsed));
  }

  /// returns: the largest lag of a replica.
  std::uint64_t read_group(json_object_writer& out, asset& of, const value& group) const {
    const bool is_alone = !into_.is_clustered || !group.is_object();
    const std::string leader = is_alone ? into_.server_name : name_at(group, "/leader");
    of.is_leader = leader == into_.server_name;
    if (!is_alone) of.state = condition_of_group(group, into_.server_name);
    out.add_unless_empty("leader", leader);
    std::uint64_t lag = 0;
    out.begin_array("replicas");
    for (const value& each : first_elements(json_at(group, "/replicas"))) {
      out.begin_object();
      out.add("name", name_at(each, "/name"));
      if (of.is_leader) {
        lag = std::max(lag, number_at(each, "/lag"));
        out.add("reachable", is_reachable(each));
        out.add("lag", number_at(each, "/lag"));
        copy_members(out, each, {"active"});
      }
      out.end_object();
    }
    out.end_array();
    return lag;
  }

  void continue_history(asset& of, const decltype(point::values)& values) const {
    const auto found = earlier_.find(key_of(of));
    // A follower may not know the backlog of a consumer.
    if (found != earlier_.end() && (of.consumer.empty() || found->second->is_leader)) {
      const std::vector<point>& points = found->second->history;
      of.history.reserve(points.size() + 1);
      for (std::size_t i = 0; i < points.size(); ++i) {
        const std::int64_t age = into_.time_ms - points[i].time_ms;
        const bool is_wanted = i + recent_points >= points.size() || of.history.empty() ||
                               points[i].time_ms - of.history.back().time_ms >= minute_ms;
        if (is_wanted && age > 0 && age <= history_ms) of.history.push_back(points[i]);
      }
    }
    of.history.push_back({into_.time_ms, values});
  }

  sample& into_;
  std::map<asset_key, const asset*> earlier_;
};

}  // namespace

std::string listing_options(bool with_consumers) {
  json_object_writer options;
  for (const char* key : {"accounts", "streams", "config"}) options.add(key, true);
  options.add("consumer", with_consumers);
  options.add("limit", assets_max);
  return std::move(options).finish();
}

sample read_sample(std::string_view response, const sample& previous, std::int64_t now_ms) {
  const value whole = json_or_null(response);
  const value& data = json_at(whole, "/data");
  const value& meta = json_at(data, "/meta_cluster");
  sample new_sample;
  new_sample.time_ms = now_ms;
  new_sample.server_name = name_at(whole, "/server/name");
  new_sample.domain = name_at(whole, "/server/domain");
  new_sample.is_clustered = meta.is_object();
  new_sample.has_meta_quorum =
      !new_sample.is_clustered ||
      condition_of_group(meta, new_sample.server_name) != condition::no_quorum;
  new_sample.meta_leader = name_at(meta, "/leader");
  new_sample.stream_count = number_at(data, "/streams");
  new_sample.consumer_count = number_at(data, "/consumers");
  asset_reader reader(new_sample, previous);
  for (const value& account : list_at(data, "/account_details"))
    for (const value& stream : list_at(account, "/stream_detail"))
      reader.read_stream(data, account, stream);
  for (auto* list : {&new_sample.streams, &new_sample.consumers})
    std::sort(list->begin(), list->end(), [](const asset& left, const asset& right) {
      return std::tie(left.state, left.account, left.stream, left.consumer) <
             std::tie(right.state, right.account, right.stream, right.consumer);
    });
  return new_sample;
}

}  // namespace wirebird::control::streams
