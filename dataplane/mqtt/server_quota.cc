#include "dataplane/mqtt/server_quota.hh"

#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

namespace {

constexpr duration usage_lifetime = 500ms;
constexpr duration usage_timeout = 2s;
/// Copies are refused without the listing, so they wait longer for it.
constexpr duration listing_timeout = 8s;
/// After a successful listing, the engine and this worker rest for this multiple of its duration.
constexpr int listing_pause_factor = 8;
/// Without a limit, JSZ lists only 1024 accounts.
constexpr std::string_view listing_options = R"({"accounts":true,"streams":true,"limit":1000000})";

/// Whether imports can bring copies into an account that has no limit of its own.
/// `details`: an element of `account_details` in JSZ.
bool shares_server_limit(const accounts::account_table& table, raw_members& details) {
  // JSZ shows a missing limit as 0, or as -1 in an unsigned number.
  if (static_cast<std::int64_t>(number_in(details["reserved_storage"])) > 0) return false;
  std::string name;
  const std::array wanted{protocol::json_member{"id", &name}};
  if (!protocol::read_json_object(join_object({{"id", details["id"]}}), wanted)) return true;
  const auto id = table.id_of(name);
  const accounts::account* const defined = id ? table.find(*id).get() : nullptr;
  return defined == nullptr || !defined->stream_imports.empty() ||
         !defined->service_exports.empty();
}

/// returns: the size of this server's `$MQTT_msgs` in all such accounts.
std::uint64_t imported_bytes(const accounts::account_table& table, std::string_view listed) {
  const std::string quoted_name = '"' + std::string(message_stream.name) + '"';
  std::uint64_t bytes = 0;
  for (const std::string_view account : split_array(listed)) {
    if (account.find(quoted_name) == std::string_view::npos) continue;
    raw_members details = split_object(account);
    if (!shares_server_limit(table, details)) continue;
    for (const std::string_view stream : split_array(details["stream_detail"]))
      if (stream.find(quoted_name) != std::string_view::npos &&
          split_object(stream)["name"] == quoted_name)
        bytes += number_at(stream, "state", "bytes");
  }
  return bytes;
}

}  // namespace

import_quota::decision server_quota::take(std::uint64_t bytes, const continuation& on_update) {
  using enum import_quota::decision;
  const std::uint64_t limit = worker_.rules.mqtt->max_file_store;
  const auto system = worker_.rules.account_table->system();
  if (limit == 0 || !system) return store;
  const std::uint64_t space = free_for_imports(limit, used_.value_or(0), used_by_others_);
  const bool is_current = worker_.now < expires_at_;
  const bool needs_listing = bytes > space && worker_.now >= next_listing_at_;
  if (is_current && bytes > space && !needs_listing) return refuse;
  const bool fits = !needs_listing &&
                    (used_ ? taken_ + bytes <= space / quota_shares || (is_current && taken_ == 0)
                           : updates_ > 0);
  if (!fits || !is_current) request_usage(*system, needs_listing);
  if (fits) {
    taken_ += bytes;
    return store;
  }
  if (std::ranges::find(waiting_, &on_update) == waiting_.end()) waiting_.push_back(&on_update);
  return wait;
}

void server_quota::request_usage(accounts::account_id system, bool lists_streams) {
  if (std::exchange(is_requesting_, true)) return;
  if (client_ == nullptr) {
    inbox_ = "$SYS.MQTT.USAGE." + unique_name(worker_) + ".";
    client_ = worker_.account(system).make_client(*this);
  }
  taken_at_request_ = taken_;
  if (lists_streams) listing_began_at_ = worker_.now;
  client_->send({"$SYS.REQ.SERVER." + std::string(worker_.server().id) + ".JSZ",
                 lists_streams ? listing_options : std::string_view(),
                 {},
                 inbox_ + std::to_string(updates_)});
  worker_.after(lists_streams ? listing_timeout : usage_timeout, [this, number = updates_] {
    if (number == updates_) finish_request(std::nullopt);
  });
}

void server_quota::on_connected() {
  client_->subscribe(inbox_ + "*", 1, {});
}

void server_quota::on_message(std::uint64_t, const internal_message& response) {
  if (!is_requesting_ || last_number_in(response.subject) != updates_) return;
  raw_members data = split_object(split_object(response.payload)["data"]);
  if (data["storage"].empty()) return finish_request(std::nullopt);
  const std::uint64_t used = number_in(data["storage"]);
  if (listing_began_at_) {
    const std::uint64_t imported =
        imported_bytes(*worker_.rules.account_table, data["account_details"]);
    used_by_others_ = used - std::min(used, imported);
  }
  used_by_others_ = std::min(used_by_others_, used);
  finish_request(used);
}

void server_quota::finish_request(std::optional<std::uint64_t> reported) {
  // Without an answer, as during a restart of wirebird-control, all copies count as still stored.
  if (reported || used_) used_ = reported.value_or(used_.value_or(0) + taken_at_request_);
  taken_ -= taken_at_request_;
  is_requesting_ = false;
  ++updates_;
  expires_at_ = worker_.now + usage_lifetime;
  if (const auto began_at = std::exchange(listing_began_at_, std::nullopt))
    next_listing_at_ =
        expires_at_ + (reported ? listing_pause_factor : 1) * (worker_.now - *began_at);
  // The first importer may take the whole share, so the next update serves another one first.
  if (!waiting_.empty()) std::ranges::rotate(waiting_, waiting_.begin() + 1);
  for (const continuation* const each : std::exchange(waiting_, {})) (*each)();
}

}  // namespace wirebird::mqtt
