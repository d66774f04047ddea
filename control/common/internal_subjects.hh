#pragma once

#include <string_view>

namespace wirebird::control {

/// returns: whether the subject is an inbox, or one that servers use for themselves. The dashboard
/// has the same list (daemon/page/internal.js).
[[nodiscard]] inline bool is_internal_subject(std::string_view subject) noexcept {
  for (const char* prefix : {"$SYS.", "$JS.", "$JSC.", "$NRG.", "$MQTT.", "$SRV.", "$LDS.", "$GR.",
                             "$GNR.", "_R_.", "_GR_.", "_INBOX."})
    if (subject.starts_with(prefix)) return true;
  return false;
}

}  // namespace wirebird::control
