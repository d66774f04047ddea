#pragma once

#include "control/registry/types.hh"

#include <chrono>
#include <string>
#include <utility>

namespace wirebird::control {

/// Follows one entry of the option `dns`. One thread uses an object, and lookups wait.
class name_watch {
 public:
  struct view {
    found_routes routes{};         ///< empty: the lookup failed
    std::string error{};           ///< also of a single SRV target, beside the others' routes
    std::chrono::seconds pause{};  ///< until the next lookup
  };

  /// `name`: `host:port` for its addresses; or, with `_` in front, the name of SRV records, whose
  /// targets are looked up in turn. `server`: `address:port`; empty: those of the machine.
  name_watch(std::string name, std::string server)
      : name_(std::move(name)), server_(std::move(server)) {}

  [[nodiscard]] view look_up();

 private:
  /// The pause of the result is the time to live.
  [[nodiscard]] view resolve() const;

  std::string name_, server_;
  found_routes last_;
  std::chrono::steady_clock::time_point changed_at_{};
};

}  // namespace wirebird::control
