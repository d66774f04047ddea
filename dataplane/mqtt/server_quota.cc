#include "dataplane/mqtt/server_quota.hh"

namespace wirebird::mqtt {

import_quota::decision server_quota::take(std::uint64_t bytes, const continuation& on_update) {
  using enum import_quota::decision;
  const std::uint64_t limit = worker_.rules.mqtt->max_file_store;
  const auto system = worker_.rules.account_table->system();
  if (limit == 0 || !system) return store;
  const std::uint64_t space = free_for_imports(limit, used_.value_or(0));
  const bool is_current = worker_.now < expires_at_;
  if (is_current && bytes > space) return refuse;
  const bool fits =
      used_ ? taken_ + bytes <= space / quota_shares || (is_current && taken_ == 0) : updates_ > 0;
  if (!fits || !is_current) request_usage(*system);
  if (fits) {
    taken_ += bytes;
    return store;
  }
  if (std::ranges::find(waiting_, &on_update) == waiting_.end()) waiting_.push_back(&on_update);
  return wait;
}

void server_quota::request_usage(accounts::account_id system) {
  if (std::exchange(is_requesting_, true)) return;
  if (client_ == nullptr) {
    inbox_ = "$SYS.MQTT.USAGE." + unique_name(worker_) + ".";
    client_ = worker_.account(system).make_client(*this);
  }
  taken_at_request_ = taken_;
  client_->send({"$SYS.REQ.SERVER." + std::string(worker_.server().id) + ".JSZ",
                 {},
                 {},
                 inbox_ + std::to_string(updates_)});
  worker_.after(2s, [this, number = updates_] {
    if (number == updates_) finish_request(std::nullopt);
  });
}

void server_quota::on_connected() {
  client_->subscribe(inbox_ + "*", 1, {});
}

void server_quota::on_message(std::uint64_t, const internal_message& response) {
  if (!is_requesting_ || last_number_in(response.subject) != updates_) return;
  const std::string_view used = split_object(split_object(response.payload)["data"])["storage"];
  finish_request(used.empty() ? std::nullopt : std::optional(number_in(used)));
}

void server_quota::finish_request(std::optional<std::uint64_t> reported) {
  // Without an answer, as during a restart of wirebird-control, all copies count as still stored.
  if (reported || used_) used_ = reported.value_or(used_.value_or(0) + taken_at_request_);
  taken_ -= taken_at_request_;
  is_requesting_ = false;
  ++updates_;
  expires_at_ = worker_.now + 500ms;
  // The first importer may take the whole share, so the next update serves another one first.
  if (!waiting_.empty()) std::ranges::rotate(waiting_, waiting_.begin() + 1);
  for (const continuation* const each : std::exchange(waiting_, {})) (*each)();
}

}  // namespace wirebird::mqtt
