#pragma once

#include "control/common/networks.hh"
#include "control/common/web_origins.hh"
#include "control/daemon/monitor/logins.hh"
#include "control/daemon/plane/memory_view.hh"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Checks addresses against `monitor_allow`, and web pages against `monitor_cors_origins`. A
/// changed list counts from the next request on, because wirebird writes it into the shared memory
/// before it reports a reload. On the loop.
class admission {
 public:
  /// `memory` outlives this.
  admission(const memory_view& memory, monitor_logins::offload run, monitor_logins::logger warn)
      : memory_(memory), warn_(warn), logins_(std::move(run), std::move(warn)) {}

  /// returns: whether the client with this address may read pages. Text that is not an address may
  /// only if `monitor_allow` is empty. While wirebird writes its memory, the previous list counts.
  [[nodiscard]] bool has(std::string_view address);
  /// returns: whether neither an address nor a login is required.
  [[nodiscard]] bool has_everyone() { return has("") && !logins_.is_required(); }
  /// Decides whether a web page may read an endpoint, and logs each origin that may not, once.
  /// returns: the value of `Access-Control-Allow-Origin`, if any.
  [[nodiscard]] std::optional<std::string_view> grant_to(const page_fields&);
  /// As current as the last call of has().
  [[nodiscard]] monitor_logins& logins() noexcept { return logins_; }

 private:
  const memory_view& memory_;
  std::uint64_t version_ = 0;  ///< of the settings with `allowed_`
  std::optional<networks> allowed_;
  std::vector<std::string> origins_;
  std::set<std::string> logged_origins_;
  monitor_logins::logger warn_;
  monitor_logins logins_;
};

}  // namespace wirebird::control
