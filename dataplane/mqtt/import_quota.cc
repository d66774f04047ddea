#include "dataplane/mqtt/import_quota.hh"

#include "dataplane/mqtt/mqtt_service.hh"

namespace wirebird::mqtt {

namespace {

/// What JetStream's file store adds to each message.
constexpr std::size_t record_overhead_bytes = 34;
/// JetStream drops requests during an election, so an unanswered one is repeated.
constexpr duration usage_request_interval = 1s;
/// After so many, the cause is no election, and publishers wait no longer.
constexpr unsigned usage_requests_max = 15;
/// What may be stored while the first answer is overdue.
constexpr std::uint64_t unchecked_bytes_max = 64 * 1024;
/// The servers of a cluster report their usage to each other within this time.
constexpr duration usage_report_time = 2s;

/// returns: the limit that holds for an account without one of its own; 0 if there is none.
std::uint64_t server_limit_of(const mqtt_store& store) noexcept {
  return store.is_local() ? store.rules().max_file_store : 0;
}

/// `info`: the response to STREAM.INFO.
bool has_replica_on(std::string_view server, std::string_view info) {
  raw_members cluster = split_object(split_object(info)["cluster"]);
  const std::string named = object_of("name", server);
  const std::string_view quoted = split_object(named)["name"];
  return cluster["leader"].empty() || cluster["leader"] == quoted ||
         cluster["replicas"].find(quoted) != std::string_view::npos;
}

}  // namespace

import_quota::decision import_quota::take(const kept_message& copy, bool is_settled) {
  const instant now = store_.worker.now;
  // A link may block the request and still pass the copies.
  if (!free_ && open_requests_ > usage_requests_max) free_ = unlimited;
  const std::uint64_t bytes =
      record_overhead_bytes + copy.subject.size() + copy.headers.size() + copy.payload.size();
  const bool is_current = now < expires_at_;
  if (is_current && bytes > *free_) return decision::refuse;
  const bool fits = free_ ? taken_ + bytes <= *free_ / quota_shares || (is_current && taken_ == 0)
                          : open_requests_ > 1 && taken_ + bytes <= unchecked_bytes_max;
  if (is_settled && (!fits || !is_current)) request_usage();
  if (!fits)
    return free_ && open_requests_ > usage_requests_max ? decision::refuse : decision::wait;
  const decision result =
      shares_server_limit_ ? store_.service.file_store.take(bytes, on_update_) : decision::store;
  if (result == decision::store) taken_ += bytes;
  return result;
}

bool import_quota::has_api() const noexcept {
  const accounts::account* const defined = store_.account.definition();
  return has_api_ || (store_.is_local() && defined != nullptr && defined->has_jetstream);
}

void import_quota::request_usage() {
  if (open_requests_ > 0 && store_.worker.now < repeat_at_) return;
  if (open_requests_++ == 0) taken_at_request_ = taken_;
  repeat_at_ = store_.worker.now + usage_request_interval;
  store_.call("INFO", {}, {}, [this](const api_response& account) { on_account(account); });
}

void import_quota::on_account(const api_response& account) {
  if (account.is_outage() && (has_api() || account.error != api_error::no_responders)) return;
  has_api_ = !account.is_outage();
  if (number_at(account.json, "limits", "max_storage") == 0 && server_limit_of(store_) == 0 &&
      !split_object(account.json).contains("tiers"))
    return set_free(unlimited);
  if (free_.value_or(unlimited) == unlimited &&
      number_at(account.json, "limits", "max_storage") > 0) {
    free_ = 0;
    expire();
  }
  store_.call("STREAM.INFO", message_stream, {},
              [this, json = std::string(account.json)](const api_response& stream) {
                if (!stream.is_outage()) on_usage(json, stream.json);
              });
}

void import_quota::on_usage(std::string_view account, std::string_view stream) {
  const auto replicas = std::max<std::uint64_t>(1, number_at(stream, "config", "num_replicas"));
  // The usage counts each replica. So does the limit of an account, but not that of a tier.
  const std::string_view tier =
      split_object(split_object(account)["tiers"])[std::to_string(replicas).insert(0, 1, 'R')];
  if (!tier.empty()) account = tier;
  const std::uint64_t limit =
      number_at(account, "limits", "max_storage") / (tier.empty() ? replicas : 1);
  const std::uint64_t server_limit = server_limit_of(store_);
  const bool has_stream = split_object(stream).contains("state");
  shares_server_limit_ =
      limit == 0 && server_limit > 0 && has_stream &&
      (store_.worker.rules.is_standalone || has_replica_on(store_.worker.server().name, stream));
  if (limit == 0 && server_limit == 0) return set_free(unlimited);
  // The write will show that the account has no stream.
  if (!has_stream) return set_free(limit > 0 ? limit : server_limit);
  // In a cluster, the usage of the account lags behind a burst, but the size of the stream does
  // not.
  const std::uint64_t reported = number_in(split_object(account)["storage"]) / replicas;
  const std::uint64_t own = number_at(stream, "state", "bytes");
  const std::uint64_t used =
      std::max(reported, own + usage_beside_stream(reported - std::min(reported, own)));
  if (limit > 0) return set_free(free_for_imports(limit, used));
  // In a cluster, the account's other streams may lie on other servers.
  const std::uint64_t beside = store_.worker.rules.is_standalone ? used - own : 0;
  set_free(free_for_imports(server_limit, own + beside, beside));
}

/// The reported value is too low while the stream grows, so one from before the burst counts too.
std::uint64_t import_quota::usage_beside_stream(std::uint64_t reported) {
  if (const instant now = store_.worker.now; now >= next_sample_at_) {
    samples_ = {reported, now < next_sample_at_ + usage_report_time ? samples_[0] : 0};
    next_sample_at_ = now + usage_report_time;
  }
  return std::ranges::max(samples_);
}

void import_quota::set_free(std::uint64_t bytes) {
  free_ = bytes;
  taken_ -= std::exchange(taken_at_request_, 0);
  open_requests_ = 0;
  // Limits seldom change, whereas a device may empty its backlog at any moment.
  expires_at_ = store_.worker.now + (bytes == unlimited ? 5000ms : 500ms);
  on_update_();
}

}  // namespace wirebird::mqtt
