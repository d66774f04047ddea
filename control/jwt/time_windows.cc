#include "control/jwt/time_windows.hh"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

namespace wirebird::jwt {

namespace {

/// cctz would open any path, and remembers each name that it was asked for, also an unknown one.
bool is_installed_zone(const std::string& name) {
  constexpr std::string_view letters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/_+-";
  if (name.find_first_not_of(letters) != std::string::npos || name.starts_with('/') ||
      name.find("//") != std::string::npos)
    return false;
  std::error_code ignored;
  return std::filesystem::is_regular_file("/usr/share/zoneinfo/" + name, ignored);
}

std::optional<cctz::time_zone> find_zone(const std::string& name) {
  if (name.empty() || name == "Local") return cctz::local_time_zone();
  cctz::time_zone zone = cctz::utc_time_zone();
  if (name == "UTC" || (is_installed_zone(name) && cctz::load_time_zone(name, &zone))) return zone;
  return std::nullopt;
}

}  // namespace

result<unix_seconds> end_of_time_window(const auth::user_restrictions& restrictions,
                                        unix_seconds now) {
  if (restrictions.times.empty() && restrictions.time_zone.empty()) return 0;
  const std::optional<cctz::time_zone> zone = find_zone(restrictions.time_zone);
  if (!zone) return std::unexpected("Unknown time zone " + excerpt(restrictions.time_zone));
  if (restrictions.times.empty()) return 0;

  const cctz::civil_second local =
      cctz::convert(cctz::time_point<cctz::seconds>(cctz::seconds(now)), *zone);
  const cctz::civil_day today(local);
  const auto time_of_day = local - cctz::civil_second(today);
  unix_seconds latest = 0;
  for (const auth::time_window& window : restrictions.times) {
    const bool has_begun = time_of_day >= window.start;
    const bool ends_today = time_of_day < window.end;
    if (window.start <= window.end ? !(has_begun && ends_today) : !(has_begun || ends_today))
      continue;
    const cctz::time_zone::civil_lookup end =
        zone->lookup(cctz::civil_second(ends_today ? today : today + 1) + window.end);
    // The end may lie in the hour that repeats when daylight saving time ends.
    const unix_seconds first = end.pre.time_since_epoch().count();
    latest = std::max(latest, first > now ? first : end.post.time_since_epoch().count());
  }
  if (latest == 0) return std::unexpected("Outside connect times");
  return latest;
}

}  // namespace wirebird::jwt
