#include "perf/load/jetstream/stream_size.hh"

#include <algorithm>
#include <string>

namespace wirebird::load {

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
  const bool has_tiers = account.has("/tiers");
  const std::string tier = has_tiers ? "/tiers/R" + std::to_string(wanted.replicas) + "/" : "/";
  const std::string kind = wanted.is_in_memory ? "memory" : "storage";
  const auto replicas = static_cast<std::int64_t>(wanted.replicas);
  const auto amount = [&](const std::string& key) {
    return std::max<std::int64_t>(account.number(tier + key), 0);
  };
  std::optional<std::uint64_t> allowed;
  if (const std::int64_t limit = account.number(tier + "limits/max_" + kind, -1); limit >= 0) {
    // Usage counts all replicas, but the limit of a tier is for one of them.
    const std::int64_t taken =
        std::max(amount(kind) / (has_tiers ? replicas : 1), amount("reserved_" + kind));
    allowed = static_cast<std::uint64_t>(std::max<std::int64_t>(limit - taken, 0) / 2 / replicas);
  }
  if (const auto most = static_cast<std::uint64_t>(amount("limits/" + kind + "_max_stream_bytes")))
    allowed = std::min(allowed.value_or(most), most);
  return allowed;
}

}  // namespace wirebird::load
