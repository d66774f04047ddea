#include "control/daemon/monitor/admission.hh"

#include "control/daemon/plane/snapshot.hh"

#include <string>

namespace wirebird::control {

bool admission::has(std::string_view address) {
  const std::uint64_t version = memory_.settings_version();
  if (!allowed_ || version != version_) {
    if (const std::string text = memory_.settings(); !text.empty()) {
      allowed_.emplace(settings::parse(text).monitor_allow);
      version_ = version;
    }
  }
  return allowed_ && allowed_->has(address);
}

}  // namespace wirebird::control
