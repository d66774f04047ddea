#include "control/daemon/monitor/streams/stream_metrics.hh"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace wirebird::control::streams {

namespace {

/// Writes the series of streams, or those of consumers. Only the leader reports an asset, so that a
/// sum over all servers counts it once. Ephemeral consumers have random names, and get no series.
class asset_series {
 public:
  asset_series(metrics_text& out, const std::vector<asset>& all, std::size_t named_max)
      : out_(out) {
    for (const asset& each : all)
      if (named_.size() < named_max && each.is_durable &&
          (each.is_leader || each.state == condition::no_quorum))
        named_.push_back(&each);
  }

  /// `Value` is stream_value or consumer_value.
  template <typename Value>
  void add_value(std::string_view name, Value which, std::string_view help) {
    add(name, help, true,
        [which](const asset& one) { return static_cast<double>(one.history.back()[which]); });
  }

  void add_condition(std::string_view name, condition which, std::string_view help) {
    add(name, help, false, [which](const asset& one) { return one.state == which ? 1.0 : 0.0; });
  }

  void add(std::string_view name, std::string_view help, bool needs_leader,
           const std::function<double(const asset&)>& read) {
    out_.begin(name, metric_type::gauge, help);
    for (const asset* const each : named_) {
      if (needs_leader && !each->is_leader) continue;
      if (each->consumer.empty())
        out_.add({{"account", each->account}, {"stream", each->stream}}, read(*each));
      else
        out_.add(
            {{"account", each->account}, {"stream", each->stream}, {"consumer", each->consumer}},
            read(*each));
    }
  }

 private:
  metrics_text& out_;
  std::vector<const asset*> named_;
};

void add_counts(metrics_text& out, const std::vector<asset>& all,
                std::initializer_list<condition> possible) {
  for (const condition each : possible)
    out.add({{"state", name_of(each)}},
            static_cast<std::uint64_t>(std::ranges::count(all, each, &asset::state)));
}

}  // namespace

void add_metrics(metrics_text& out, const sample& of, std::size_t named_max) {
  using enum condition;
  out.begin("jetstream_no_quorum", metric_type::gauge,
            "1 while the meta group has no quorum, as this server sees it");
  out.add({}, std::uint64_t{of.has_meta_quorum ? 0U : 1U});
  out.begin("jetstream_partial", metric_type::gauge,
            "1 if this server has too many streams and consumers to list them");
  out.add({}, std::uint64_t{of.is_partial ? 1U : 0U});
  out.begin("jetstream_streams", metric_type::gauge, "streams with a replica on this server");
  add_counts(out, of.streams, {no_quorum, full, degraded, ok});
  out.begin("jetstream_consumers", metric_type::gauge, "consumers with a replica on this server");
  add_counts(out, of.consumers, {no_quorum, behind, degraded, paused, ok});

  asset_series stream(out, of.streams, named_max);
  stream.add_value("stream_msgs", stream_value::messages,
                   "messages in a stream that this server leads");
  stream.add_value("stream_bytes", stream_value::bytes, "size of a stream");
  stream.add_value("stream_last_sequence", stream_value::last_seq,
                   "sequence number of the last message of a stream");
  stream.add_value("stream_replica_lag", stream_value::replica_lag,
                   "Raft entries that the slowest replica lacks");
  stream.add("stream_limit_ratio", "used share of max_msgs or max_bytes, whichever is larger", true,
             &asset::limit_ratio);
  stream.add_condition("stream_no_quorum", no_quorum, "1 while a stream has no quorum");
  stream.add_condition("stream_full", full, "1 while a limit makes a stream refuse messages");
  stream.add_condition("stream_degraded", degraded, "1 while a stream works without a replica");

  asset_series consumer(out, of.consumers, named_max);
  consumer.add_value("consumer_pending_msgs", consumer_value::pending,
                     "messages that a consumer has yet to deliver");
  consumer.add_value("consumer_ack_pending_msgs", consumer_value::ack_pending,
                     "messages that await an acknowledgement");
  consumer.add_value("consumer_redelivered_msgs", consumer_value::redelivered,
                     "unacknowledged messages that were delivered more than once");
  consumer.add("consumer_oldest_waiting_seconds",
               "how long the oldest undelivered message has waited at least", true,
               [](const asset& one) { return static_cast<double>(one.waiting_ms) / 1000; });
  consumer.add_condition("consumer_no_quorum", no_quorum, "1 while a consumer has no quorum");
  consumer.add_condition("consumer_behind", behind,
                         "1 while a message has waited for a consumer for 30 s or more");
}

}  // namespace wirebird::control::streams
