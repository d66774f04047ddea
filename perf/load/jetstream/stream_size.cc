#include "perf/load/jetstream/stream_size.hh"

#include <algorithm>
#include <string>

namespace wirebird::load {

namespace {

/// The bytes of an account for the storage and the replicas of a run.
struct account_storage {
  std::int64_t limit = -1;  ///< negative: none
  std::int64_t used = 0;
  std::int64_t reserved = 0;
  std::uint64_t stream_limit = 0;  ///< 0: none
};

account_storage storage_of(const jetstream_options& wanted, const api_response& account) {
  const bool has_tiers = account.has("/tiers");
  const std::string tier = has_tiers ? "/tiers/R" + std::to_string(wanted.replicas) + "/" : "/";
  const std::string kind = wanted.is_in_memory ? "memory" : "storage";
  const auto amount = [&](const std::string& key) {
    return std::max<std::int64_t>(account.number(tier + key), 0);
  };
  // Usage counts all replicas, but the limit of a tier is for one of them.
  return {account.number(tier + "limits/max_" + kind, -1),
          amount(kind) / (has_tiers ? std::int64_t{wanted.replicas} : 1),
          amount("reserved_" + kind),
          static_cast<std::uint64_t>(amount("limits/" + kind + "_max_stream_bytes"))};
}

}  // namespace

std::uint64_t wanted_stream_bytes(const jetstream_options& wanted, const stream_needs& needs) {
  // A million messages of 128 bytes, which a fast server stores in a few seconds.
  constexpr std::uint64_t usual_bytes = 256 * 1024 * 1024;
  const std::uint64_t most = wanted.max_bytes != 0 ? wanted.max_bytes : usual_bytes;
  if (most < needs.bytes_min())
    refuse("--max-bytes", std::to_string(most),
           "this load needs at least " + std::to_string(needs.bytes_min()));
  return std::clamp(most, needs.bytes_min(), needs.messages_max * needs.message_bytes);
}

std::optional<std::uint64_t> allowed_stream_bytes(const jetstream_options& wanted,
                                                  const api_response& account) {
  const account_storage storage = storage_of(wanted, account);
  std::optional<std::uint64_t> allowed;
  if (storage.limit >= 0) {
    const std::int64_t free = storage.limit - std::max(storage.used, storage.reserved);
    allowed = static_cast<std::uint64_t>(std::max<std::int64_t>(free, 0)) / 2 / wanted.replicas;
  }
  if (const std::uint64_t most = storage.stream_limit)
    allowed = std::min(allowed.value_or(most), most);
  return allowed;
}

room_check room_check_for(const jetstream_options& wanted, const api_response& account) {
  const account_storage storage = storage_of(wanted, account);
  room_check check;
  // If the account has a limit, allowed_stream_bytes() has subtracted the use.
  if (storage.limit < 0 && storage.used > storage.reserved)
    check.unreserved_bytes = static_cast<std::uint64_t>(storage.used - storage.reserved);
  if (storage.stream_limit != 0) check.reservation_max = storage.stream_limit;
  return check;
}

}  // namespace wirebird::load
