#include "control/config/engine/version.hh"

#include <charconv>

namespace wirebird::config {

std::optional<engine_version> engine_version::parse(std::string_view text) noexcept {
  engine_version version;
  const char* at = text.data();
  const char* const end = at + text.size();
  for (unsigned* const part : {&version.major, &version.minor, &version.patch}) {
    if (part != &version.major && (at == end || *at++ != '.')) return std::nullopt;
    const auto parsed = std::from_chars(at, end, *part);
    if (parsed.ec != std::errc{}) return std::nullopt;
    at = parsed.ptr;
  }
  return version;
}

std::string engine_version::text() const {
  return std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
}

unsigned engine_version::api_level() const noexcept {
  if (*this >= engine_version{2, 15, 0}) return 5;
  if (*this >= engine_version{2, 14, 0}) return 4;
  if (*this >= engine_version{2, 12, 5}) return 3;
  if (*this >= engine_version{2, 12, 0}) return 2;
  return *this >= engine_version{2, 11, 0} ? 1 : 0;
}

bool engine_version::has_advisories() const noexcept {
  if (*this < engine_version{2, 13, 0}) return *this < engine_version{2, 12, 12};
  return *this < engine_version{2, 14, 3};
}

bool engine_version::ends_migration_by_reload() const noexcept {
  return *this >= engine_version{2, 15, 1};
}

bool engine_version::has_feature_flags() const noexcept {
  return *this >= engine_version{2, 14, 0};
}

}  // namespace wirebird::config
