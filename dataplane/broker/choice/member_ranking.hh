#pragma once

#include "dataplane/broker/subjects/match_result.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class route_table;

/// Orders the members of a queue group for a key by weighted rendezvous hashing: first the servers,
/// then the workers of this server, and then the clients of this worker. Each worker lists other
/// entries, but all agree on the steps that they share. One worker.
///
/// A ranking visits every entry, so keys are hashed into slots, and the first member for a slot is
/// cached. The slots and the ranks of servers are part of the route protocol and must not change.
class member_ranking {
 public:
  static constexpr std::uint32_t slots = 16 * 1024;

  /// The entry with the lowest numbers comes first.
  struct candidate {
    std::uint64_t server = 0;
    std::uint64_t worker = 0;
    std::uint64_t client = 0;
    subscription* entry = nullptr;
    std::size_t position = 0;  ///< in group_members::all
  };

  member_ranking(const route_table& routes, std::string_view server_id, unsigned worker) noexcept
      : routes_(routes), server_(hash_of_server(server_id)), worker_(worker) {}

  [[nodiscard]] static std::uint32_t hash_of_server(std::string_view id) noexcept;
  /// `token`: see group_policy.
  [[nodiscard]] static std::uint32_t slot_of(std::string_view subject, unsigned token) noexcept;

  /// Begins a ranking of the entries that are not retired, and ends the previous one.
  void rank(const group_members&, std::uint32_t slot, bool prefers_own_server = false);
  /// returns: the best entry that has not been taken yet, or nothing after the last one.
  [[nodiscard]] std::optional<candidate> take();

  /// The position of the first member for one slot.
  struct cached_position {
    std::uint32_t tag = 0;
    std::uint32_t position = UINT32_MAX;  ///< the default stands for an unknown one
  };
  /// `signature` is a hash of the members. The caller fills an unknown position in.
  [[nodiscard]] std::uint32_t& first_position(std::uint64_t signature, std::uint32_t slot) {
    if (cache_.empty()) cache_.resize(cache_size);
    cached_position& cached = cache_[(signature + slot) % cache_size];
    if (const auto tag = static_cast<std::uint32_t>(signature >> 32U); cached.tag != tag)
      cached = {tag};
    return cached.position;
  }

 private:
  /// 512 KiB, from the first message for a sticky group on.
  static constexpr std::size_t cache_size = 4 * slots;

  const route_table& routes_;
  std::uint32_t server_;
  unsigned worker_;
  std::vector<cached_position> cache_;
  std::vector<candidate> candidates_;
  std::size_t taken_ = 0;
};

}  // namespace wirebird::broker
