#include "control/daemon/gateway/routing.hh"

#include "control/common/query.hh"
#include "control/daemon/gateway/limits.hh"
#include "protocol/percent_encoding.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::control::gateway {

namespace {

/// Removes what stands in front of the first `separator` from `from` on, and returns it.
std::string_view take_until(std::string_view& text, char separator, std::size_t from = 0) {
  const std::string_view front = text.substr(0, text.find(separator, from));
  text.remove_prefix(front.size());
  return front;
}

std::uint64_t major_of(const service_instance& one) {
  std::uint64_t number = 0;
  std::from_chars(one.version.data(), one.version.data() + one.version.size(), number);
  return number;
}

/// SemVer: `2.0.0-alpha.1`, but not `2.0.0+build-7`.
bool is_prerelease(const service_instance& one) {
  return one.version.find('-') < one.version.find('+');
}

/// returns: the newest major version that has a release, or else the newest of all.
std::uint64_t default_major(std::span<const service_instance* const> instances,
                            bool counts_prereleases) {
  std::pair<bool, std::uint64_t> best{false, 0};
  for (const service_instance* const each : instances)
    best = std::max(best, std::pair(counts_prereleases || !is_prerelease(*each), major_of(*each)));
  return best.second;
}

/// `1.2` stands for 1.2, 1.2.7 and 1.2.7+build, but not for 1.20.
bool has_version(const service_instance& one, std::string_view wanted) {
  if (!one.version.starts_with(wanted)) return false;
  const std::string_view rest = std::string_view(one.version).substr(wanted.size());
  return rest.empty() || rest.starts_with('.') || rest.starts_with('+');
}

/// Subjects with `$` or `_` in front belong to servers and to inboxes.
bool may_be_called(std::string_view subject) {
  const auto is_plain = [](char one) {
    return one > ' ' && one < 0x7f && one != '"' && one != '\\';
  };
  return subject.size() <= subject_bytes_max && protocol::is_literal(subject) &&
         !subject.starts_with('$') && !subject.starts_with('_') &&
         std::ranges::all_of(subject, is_plain);
}

/// returns: `a.b` for `/a/b`, `/a/b/` and `/a.b`; nothing if a segment has an empty token.
std::optional<std::string> tokens_of(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  std::string tokens;
  while (!path.empty()) {
    const auto token = protocol::percent_decoded(take_until(path, '/', 1).substr(1));
    if (!token || ("." + *token + ".").find("..") != std::string::npos) return std::nullopt;
    tokens.append(tokens.empty() ? "" : ".").append(*token);
  }
  return tokens;
}

bool answers(const service_instance& one, std::string_view subject) {
  return std::ranges::any_of(one.endpoints, [subject](const service_instance::endpoint& each) {
    return protocol::is_valid_subscription(each.subject) &&
           protocol::matches(each.subject, subject);
  });
}

/// returns: the subject of the endpoint that the tokens name, or an empty text.
std::string_view endpoint_subject(const service_instance& of, std::string_view tokens) {
  for (const service_instance::endpoint& each : of.endpoints)
    if ((tokens.empty() ? of.endpoints.size() == 1 : each.name == tokens) &&
        protocol::is_literal(each.subject))
      return each.subject;
  return !tokens.empty() && answers(of, tokens) ? tokens : "";
}

}  // namespace

std::optional<service_path> service_path::parse(std::string_view target) {
  service_path made;
  made.query = without_host(target);
  made.rest = take_until(made.query, '?');
  if (!made.rest.starts_with('/')) return std::nullopt;
  made.prefix = take_until(made.rest, '/', 1);
  made.version = made.prefix.substr(1);
  made.name = take_until(made.version, '@');
  if (!made.version.empty()) made.version.remove_prefix(1);
  if (!is_service_word(made.name)) return std::nullopt;
  return made;
}

destination find_destination(const service_path& path,
                             std::span<const service_instance* const> instances,
                             const services_settings& settings) {
  const std::uint64_t newest = default_major(instances, settings.route_prereleases);
  const bool names_version = !path.version.empty();
  const auto is_wanted = [&](const service_instance* one) {
    return names_version ? has_version(*one, path.version) : major_of(*one) == newest;
  };
  if (names_version && std::ranges::none_of(instances, is_wanted)) return result::no_version;

  http_addresses addresses;
  bool has_foreign_loopback = false;
  for (const service_instance* const each : instances) {
    if (each->http.empty() || !is_wanted(each)) continue;
    has_foreign_loopback = has_foreign_loopback || each->is_foreign_loopback;
    if (!each->is_foreign_loopback) addresses.push_back(each->http);
  }
  if (!addresses.empty()) return addresses;
  if (has_foreign_loopback) return result::foreign_loopback;

  const std::optional<std::string> tokens = tokens_of(path.rest);
  if (!tokens) return result::bad_path;
  std::string subject;
  for (const service_instance* const each : instances)
    if (subject.empty() && is_wanted(each)) subject = endpoint_subject(*each, *tokens);
  if (subject.empty()) subject.append(path.name).append(tokens->empty() ? "" : ".").append(*tokens);
  if (!may_be_called(subject) || subject.starts_with(settings.prefix + '.'))
    return result::bad_path;
  for (const service_instance* const each : instances)
    if (names_version && !is_wanted(each) && answers(*each, subject)) return result::shared_subject;
  return subject;
}

}  // namespace wirebird::control::gateway
