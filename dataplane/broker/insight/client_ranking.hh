#pragma once

#include "dataplane/base/check.hh"
#include "protocol/plane/traffic_layout.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace wirebird::broker {

/// The clients with the most traffic in one window: `places` each by messages and by bytes, in each
/// direction. The `rates` of its rows are counts of that window. One worker.
class client_ranking {
 public:
  using row = protocol::plane::busy_client_row;
  using traffic = protocol::plane::traffic_record;
  static constexpr std::size_t lists = 4;
  static constexpr std::size_t places = protocol::plane::busy_client_rows / lists;

  /// Adds a client's traffic to total(). returns: whether add() would keep that client.
  [[nodiscard]] bool count(const traffic&) noexcept;
  void add(const row&) noexcept;
  void clear() noexcept;

  /// In no order. requires: list < lists.
  [[nodiscard]] std::span<const row> rows(std::size_t list) const noexcept {
    WIREBIRD_ASSERT(list < lists_.size());
    return std::span(lists_[list].rows).first(lists_[list].size);
  }
  /// Of all clients, ranked or not.
  [[nodiscard]] const traffic& total() const noexcept { return total_; }

 private:
  struct ranked {
    std::size_t size = 0;
    std::size_t last = 0;       ///< the row that the next client replaces, once all are in use
    std::uint64_t to_beat = 0;  ///< its count
    std::array<row, places> rows{};
  };

  std::array<ranked, lists> lists_{};
  traffic total_{};
};

}  // namespace wirebird::broker
