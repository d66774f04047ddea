#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/crossing/ending_links.hh"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::broker {

class link_session;

/// Keeps the messages of a link behind the last messages of earlier links of the same peer, which
/// may be on other workers. Lives in its link.
class link_succession final : private timer {
 public:
  link_succession(link_session& owner, crossing::ending_links& all) noexcept
      : owner_(owner), all_(all) {}
  ~link_succession() override = default;

  /// `hash` is equal for links that replace each other.
  void set_peer(std::uint64_t hash) noexcept { peer_ = static_cast<std::uint32_t>(hash) | 1U; }
  /// Pauses the link until no earlier link of its peer has messages left.
  void wait_for_predecessors(instant now);
  /// Makes later links of the peer wait until on_closed().
  void hold_successors() noexcept;
  /// The same for another link of the peer. returns: a slot of ending_links for the caller to free.
  [[nodiscard]] std::optional<std::size_t> hold_successors_of(std::uint64_t link) noexcept {
    return peer_ == 0 ? std::nullopt : all_.add(peer_, static_cast<std::uint32_t>(link));
  }
  void on_closed() noexcept;

 private:
  friend class invariant_checks;

  void on_timer(instant now) override;
  [[nodiscard]] bool has_predecessor() const noexcept;

  link_session& owner_;
  crossing::ending_links& all_;
  std::optional<std::size_t> slot_;
  std::uint32_t peer_ = 0;  ///< zero: unknown
};

}  // namespace wirebird::broker
