#pragma once

#include "control/common/networks.hh"
#include "control/daemon/plane/memory_view.hh"

#include <cstdint>
#include <optional>
#include <string_view>

namespace wirebird::control {

/// Checks addresses against `monitor_allow`. A changed list counts from the next request on,
/// because wirebird writes it into the shared memory before it reports a reload. On the loop.
class admission {
 public:
  /// `memory` outlives this.
  explicit admission(const memory_view& memory) : memory_(memory) {}

  /// returns: whether the client with this address may read pages. Text that is not an address may
  /// only if `monitor_allow` is empty. While wirebird writes its memory, the previous list counts.
  [[nodiscard]] bool has(std::string_view address);
  /// returns: whether `monitor_allow` is empty.
  [[nodiscard]] bool has_everyone() { return has(""); }

 private:
  const memory_view& memory_;
  std::uint64_t version_ = 0;  ///< of the settings with `allowed_`
  std::optional<networks> allowed_;
};

}  // namespace wirebird::control
