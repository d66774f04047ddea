#include "protocol/route/compression.hh"

#include <algorithm>

namespace wirebird::protocol {

namespace {

constexpr std::array<std::string_view, 8> compression_names{
    "not supported",   "off",     "accept",    "s2_auto",
    "s2_uncompressed", "s2_fast", "s2_better", "s2_best"};

}  // namespace

std::size_t compression_settings::threshold_count() const noexcept {
  std::size_t count = thresholds.size();
  while (count > 0 && thresholds[count - 1].count() == 0) --count;
  return count;
}

compression_mode compression_settings::mode_at(std::chrono::nanoseconds round_trip) const noexcept {
  constexpr std::array modes{compression_mode::uncompressed, compression_mode::fast,
                             compression_mode::better, compression_mode::best};
  // As in nats-server, `best` needs no threshold of its own, but the other modes do.
  const std::size_t count = threshold_count();
  const std::size_t allowed = count == modes.size() - 1 ? modes.size() : count;
  round_trip = std::max(round_trip, std::chrono::nanoseconds(1));
  std::size_t index = 0;
  while (index + 1 < allowed && round_trip > thresholds[index]) ++index;
  return modes[index];
}

std::string_view compression_name(compression_mode mode) noexcept {
  const auto index = static_cast<std::size_t>(mode);
  return index < compression_names.size() ? compression_names[index] : "unknown";
}

std::optional<compression_mode> compression_named(std::string_view name) noexcept {
  if (name.empty()) return compression_mode::not_supported;
  const auto* const found = std::ranges::find(compression_names, name);
  if (found == compression_names.end()) return std::nullopt;
  return static_cast<compression_mode>(found - compression_names.begin());
}

compression_mode agreed_compression(compression_mode own, compression_mode peer) noexcept {
  if (!is_on(own) || !is_on(peer)) return std::min(own, peer);
  if (own != compression_mode::accept) return own;
  if (peer == compression_mode::accept) return compression_mode::off;
  return peer == compression_mode::automatic ? compression_mode::fast : peer;
}

}  // namespace wirebird::protocol
