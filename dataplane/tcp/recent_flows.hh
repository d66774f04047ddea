#pragma once

#include "dataplane/tcp/flow.hh"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::tcp {

/// A set-associative cache in front of the demux's table. It finds the likely flow of a segment in
/// one cache line and without touching any flow, so that the flow can be prefetched. Its hash needs
/// no key: flows that collide only take the way through the table.
class recent_flows {
 public:
  explicit recent_flows(std::size_t flows_max)
      : sets_(std::min(std::bit_ceil(flows_max), sets_max)), mask_(sets_.size() - 1) {}

  /// `host`: the last four bytes of the peer's address.
  [[nodiscard]] static std::uint32_t hash_of(std::uint32_t host, std::uint16_t port) noexcept {
    return (host * 0x9e3779b1U + port * 0x85ebca6bU) >> 12;
  }
  [[nodiscard]] static std::uint32_t hash_of(const endpoint& remote) noexcept {
    return hash_of(load_be32(remote.address.octets.data() + 12), remote.port);
  }

  [[gnu::always_inline]] void prefetch(std::uint32_t hash) const noexcept {
    __builtin_prefetch(&sets_[index_of(hash)]);
  }
  /// returns: null, or a flow whose tuple the caller has to compare.
  [[nodiscard]] flow* find(std::uint32_t hash) const noexcept {
    const set& found = sets_[index_of(hash)];
    const std::size_t way = found.way_of(hash);
    return way < ways ? found.flows[way] : nullptr;
  }
  void insert(flow& added) noexcept {
    const std::uint32_t hash = hash_of(added.tuple.remote);
    set& found = sets_[index_of(hash)];
    std::size_t way = found.way_of(hash);
    if (way >= ways)
      way = static_cast<std::size_t>(std::ranges::find(found.flows, nullptr) - found.flows.begin());
    if (way >= ways) way = evictions_++ % ways;
    found.tags ^= ((found.tags >> 8 * way ^ hash) & 0xff) << 8 * way;
    found.flows[way] = &added;
  }
  void erase(const flow& gone) noexcept {
    std::ranges::replace(sets_[index_of(hash_of(gone.tuple.remote))].flows, &gone, nullptr);
  }

 private:
  static constexpr std::size_t ways = 7;
  static constexpr std::size_t sets_max = 4096;

  struct alignas(64) set {
    /// returns: the first way whose tag is the low byte of the hash, or at least `ways`.
    [[nodiscard]] std::size_t way_of(std::uint32_t hash) const noexcept {
      constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
      const std::uint64_t differences = tags ^ (hash & 0xff) * ones;
      const std::uint64_t zeros = (differences - ones) & ~differences & ones << 7;
      return static_cast<unsigned>(std::countr_zero(zeros | std::uint64_t{1} << 63)) / 8;
    }

    std::uint64_t tags = 0;  ///< one byte for each way
    std::array<flow*, ways> flows{};
  };

  [[nodiscard]] std::size_t index_of(std::uint32_t hash) const noexcept {
    return hash >> 8 & mask_;
  }

  std::vector<set> sets_;
  std::size_t mask_;
  std::size_t evictions_ = 0;
};

}  // namespace wirebird::tcp
