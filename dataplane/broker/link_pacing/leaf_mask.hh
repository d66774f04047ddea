#pragma once

#include "dataplane/base/siphash.hh"
#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"
#include "dataplane/broker/connection/input/publisher_names.hh"

#include <array>
#include <bit>
#include <cstdint>

namespace wirebird::broker {

/// Hides ids and rates from the peer of one leaf connection. Through imports, its FLOW lines may
/// describe the clients of other accounts.
class leaf_mask {
 public:
  /// `traffic` is the link's running count, and outlives the mask.
  leaf_mask(const siphash_key& secret, std::uint64_t link, const session_traffic& traffic) noexcept
      : secret_(secret), link_(link), traffic_(traffic) {}

  [[nodiscard]] std::uint64_t subscriber_id(std::uint64_t id) const noexcept {
    return with_level(hash(purpose::subscriber, with_level(id, 0)), level_of(id));
  }

  [[nodiscard]] std::uint64_t publisher_name(std::uint64_t name) noexcept {
    if (name != last_name_) {
      last_name_ = name;
      last_alias_ =
          name_within(hash(purpose::source, source_of_name(name)), hash(purpose::member, name));
    }
    return name == 0 ? 0 : last_alias_;
  }

  /// returns: the highest rate that the peer may learn, which is twice what it sends. A client can
  /// find such a rate too, by publishing until it has to wait.
  [[nodiscard]] std::uint64_t rate_max(instant now) noexcept {
    constexpr std::uint64_t line_bytes = 64;  // the rate of a subscriber includes its MSG lines
    const std::uint64_t bytes = traffic_.in_bytes + line_bytes * traffic_.in_msgs;
    input_.on_backlog(bytes, bytes, now);
    input_.on_progress(bytes, now);
    // The factor lets a sender that keeps to this rate speed up. Zero would mean unknown.
    return 1 + 2 * input_.rate(bytes, now);
  }

 private:
  enum class purpose : std::uint8_t { subscriber, source, member };

  [[nodiscard]] std::uint64_t hash(purpose of, std::uint64_t value) const noexcept {
    const std::array<std::uint64_t, 3> words{link_, static_cast<std::uint64_t>(of), value};
    return siphash(secret_, std::bit_cast<std::array<std::uint8_t, sizeof words>>(words));
  }

  siphash_key secret_;
  std::uint64_t link_;
  const session_traffic& traffic_;
  backlog_pace input_;
  std::uint64_t last_name_ = 0;
  std::uint64_t last_alias_ = 0;
};

}  // namespace wirebird::broker
