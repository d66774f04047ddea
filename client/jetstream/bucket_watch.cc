#include "client/jetstream/bucket_watch.hh"

#include "client/jetstream/replies.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::client {

namespace {

/// With values of 1 MB, a batch stays below half of a server's limit for a slow consumer.
constexpr std::uint32_t watch_batch = 32;
constexpr std::chrono::nanoseconds abandoned_consumer_lifetime = std::chrono::seconds(30);

}  // namespace

bucket_watch::bucket_watch(reader_context& shared, std::string_view bucket, std::string_view keys)
    : reader(shared, watch_batch),
      stream_("KV_" + std::string(bucket)),
      filter_("$KV." + std::string(bucket) + '.' + std::string(keys)) {}

void bucket_watch::on_disconnect() {
  is_in_order_ = false;
  reader::on_disconnect();
}

void bucket_watch::leave() {
  is_in_order_ = false;
  if (consumer_.empty()) return;
  // No reader has the tag 0, so the outcome is dropped. The consumer also ends by itself.
  const std::string subject = context().settings.jetstream_prefix + ".CONSUMER.DELETE." + stream_ +
                              '.' + std::exchange(consumer_, {});
  static_cast<void>(context().calls.start(call_step::for_reader, {subject, {}, {}, {}},
                                          {.tag = 0, .timeout = std::chrono::seconds(1)}));
}

void bucket_watch::begin() {
  leave();
  is_creating_ = false;
  ask("STREAM.INFO." + stream_);
}

void bucket_watch::on_response(const outcome& result) {
  if (result.status != WIREBIRD_OK) return pause_or_stop(result);
  if (is_creating_) return on_consumer(result);
  on_stream_info(result);
}

void bucket_watch::on_stream_info(const outcome& result) {
  std::string created;
  std::uint64_t last = 0;
  const std::array<protocol::json_member, 1> parts{{{"last_seq", &last}}};
  const protocol::json_members contents{parts};
  const std::array<protocol::json_member, 2> members{{{"created", &created}, {"state", &contents}}};
  if (!protocol::read_json_object(result.message.body, members))
    return stop({.status = WIREBIRD_REFUSED, .reason = "the reply is not from JetStream"});
  const bool resumes = revision_ != 0 || is_current_;
  // The application would keep the keys of the old bucket, and miss revisions of the new one.
  if (resumes && created != created_)
    return stop({.status = WIREBIRD_REFUSED,
                 .error_code = jetstream_error::stream_not_found,
                 .reason = "the bucket has been deleted and created again"});
  created_ = std::move(created);
  if (!resumes) initial_revision_ = last;
  // A server that has lost its last entries gives their revisions to new ones.
  revision_ = std::min(revision_, last);

  consumer_ = new_id();
  protocol::json_object_writer config;
  config.add("name", std::string_view(consumer_));
  config.add("filter_subject", std::string_view(filter_));
  config.add("deliver_policy", resumes ? "by_start_sequence" : "last_per_subject");
  if (resumes) config.add("opt_start_seq", revision_ + 1);
  config.add("ack_policy", "none");
  config.add("inactive_threshold", std::int64_t{abandoned_consumer_lifetime.count()});
  config.add("num_replicas", 1);
  config.add("mem_storage", true);
  is_creating_ = true;
  ask("CONSUMER.CREATE." + stream_ + '.' + consumer_ + '.' + filter_,
      R"({"stream_name":")" + stream_ + R"(","config":)" + std::move(config).finish() + '}');
}

void bucket_watch::on_consumer(const outcome& result) {
  std::uint64_t pending = 1;
  const std::array<protocol::json_member, 1> members{{{"num_pending", &pending}}};
  is_in_order_ = true;
  deliveries_ = 0;
  if (protocol::read_json_object(result.message.body, members) && pending == 0) catch_up();
  pull_from(stream_, consumer_);
}

bool bucket_watch::accepts(const protocol::message_view& message, bool /*was_set_aside*/) {
  const std::optional<delivery> entry = read_delivery(message.reply);
  if (!is_in_order_ || !entry || entry->consumer != consumer_ ||
      entry->consumer_sequence <= deliveries_)
    return false;
  if (entry->consumer_sequence != ++deliveries_) {
    is_in_order_ = false;
    pause(true);
    return false;
  }
  revision_ = entry->sequence;
  // No earlier point is safe: a key that changes before its turn moves behind all others.
  if (entry->pending == 0) catch_up();
  return true;
}

void bucket_watch::catch_up() noexcept {
  if (std::exchange(is_current_, true)) return;
  if (revision_ == 0) revision_ = initial_revision_;
  report_caught_up();
}

}  // namespace wirebird::client
