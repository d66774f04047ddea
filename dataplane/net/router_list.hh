#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <span>
#include <vector>

namespace wirebird::net {

/// An IPv6 router that has offered itself as the default gateway.
struct advertised_router {
  ip_address address;
  int preference = 0;      ///< -1, 0 or 1 (RFC 4191 2.1)
  instant until{};         ///< the end of its lifetime
  bool is_silent = false;  ///< it has stopped answering neighbour solicitations
};

/// The default router list of RFC 4861 6.3.6, with at most routers_max entries. A router that
/// answers comes before a silent one, then the higher preference decides, and then the later
/// advertisement. A silent router stays in the list, and is used if no other is left. One worker.
class router_list {
 public:
  router_list();

  /// Adds or renews a router (RFC 4861 6.3.4); a lifetime of 0 removes it. A full list drops its
  /// last router.
  void offer(const ip_address&, int preference, duration lifetime, instant now) noexcept;
  void set_silent(const ip_address&, bool is_silent) noexcept;

  /// returns: the router to use, valid until the next change; null if all have expired.
  [[nodiscard]] const advertised_router* best(instant now) const noexcept;
  /// The best one first. Some may have expired.
  [[nodiscard]] std::span<const advertised_router> all() const noexcept { return routers_; }
  /// Grows whenever best() may give another result, except by the passing of time.
  [[nodiscard]] std::uint64_t version() const noexcept { return version_; }

 private:
  void insert(const advertised_router&) noexcept;

  std::vector<advertised_router> routers_;
  std::uint64_t version_ = 0;
};

}  // namespace wirebird::net
