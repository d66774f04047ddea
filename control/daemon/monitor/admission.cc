#include "control/daemon/monitor/admission.hh"

#include "control/daemon/plane/snapshot.hh"

#include <string>

namespace wirebird::control {

bool admission::has(std::string_view address) {
  const std::uint64_t version = memory_.settings_version();
  if (!allowed_ || version != version_) {
    if (const std::string text = memory_.settings(); !text.empty()) {
      const settings now = settings::parse(text);
      logins_.configure(now.monitor_logins, now.monitor_salt);
      allowed_.emplace(logins_.is_required() ? now.monitor_login_allow : now.monitor_allow);
      version_ = version;
    }
  }
  return allowed_ && allowed_->has(address);
}

}  // namespace wirebird::control
