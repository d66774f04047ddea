#include "control/daemon/monitor/admission.hh"

#include "control/common/go_text.hh"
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
      origins_ = now.monitor_cors_origins;
      version_ = version;
    }
  }
  return allowed_ && allowed_->has(address);
}

std::optional<std::string_view> admission::grant_to(const page_fields& page) {
  constexpr std::size_t logged_origins_max = 100, origin_bytes_max = 200;
  // A browser at an admitted address must not pass a response on to a page that is merely local.
  const bool is_open = has_everyone();
  if (!page.origin) return std::nullopt;
  if (const auto granted = page.grant_by(origins_)) return granted;
  if (is_open && page.is_from_loopback()) return page.origin;
  if (!page.is_foreign() || logged_origins_.size() == logged_origins_max) return std::nullopt;
  const std::string origin = go_quoted(page.origin->substr(0, origin_bytes_max));
  if (logged_origins_.insert(origin).second)
    warn_("A web page of the origin " + origin +
          " may not read monitoring: if it is your dashboard, list it in monitor_cors_origins");
  return std::nullopt;
}

}  // namespace wirebird::control
