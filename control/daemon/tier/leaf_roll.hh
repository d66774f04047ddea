#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

namespace wirebird::control::tier {

/// returns: whether the name is a server's id, which a server without `server_name` goes by.
[[nodiscard]] inline bool is_generated_name(std::string_view name) noexcept {
  constexpr std::size_t id_length = 56;
  return name.size() == id_length && name.starts_with('N');
}

/// The leaf nodes that have dialled one hub, and those that have gone since. A leaf node without a
/// name goes by its address, because its id changes at each start.
///
/// Invariant: no name is both connected and lost.
class leaf_roll {
 public:
  using times = std::map<std::string, std::int64_t, std::less<>>;

  /// `leafz`: the hub's whole list.
  void update(const boost::json::value& leafz, std::int64_t wall_ns);

  [[nodiscard]] bool has(std::string_view name) const { return connected_.contains(name); }
  /// When each was first missed, in nanoseconds since 1970.
  [[nodiscard]] const times& lost() const noexcept { return lost_; }
  /// Of the last list, in both directions.
  [[nodiscard]] std::size_t connections() const noexcept { return connections_; }
  [[nodiscard]] bool has_hub() const noexcept { return has_hub_; }

  /// Further leaf nodes are not followed. An answer of 2 MiB has about as many.
  static constexpr std::size_t connected_max = 8192;
  static constexpr std::size_t lost_max = 64;
  /// Nothing says whether a server that this one does not dial is meant to return.
  static constexpr auto lost_time_max = std::chrono::hours(1);

 private:
  times connected_;  ///< when each was last listed
  times lost_;
  std::size_t connections_ = 0;
  bool has_hub_ = false;
};

}  // namespace wirebird::control::tier
