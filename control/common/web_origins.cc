#include "control/common/web_origins.hh"

#include "control/common/networks.hh"
#include "protocol/url.hh"

#include <algorithm>

#include <boost/beast/core/string.hpp>

namespace wirebird::control {

bool page_fields::is_foreign() const {
  if (fetch_site) return *fetch_site != "same-origin" && *fetch_site != "none";
  if (!origin) return false;
  const protocol::url_parts parts = protocol::split_url(*origin);
  return !parts.scheme || !boost::beast::iequals(parts.authority, host);
}

bool page_fields::is_from_loopback() const {
  const protocol::url_parts parts = protocol::split_url(origin.value_or(""));
  const protocol::authority address = protocol::split_authority(parts.authority);
  return (parts.scheme == "http" || parts.scheme == "https") && !parts.login &&
         parts.rest.empty() && address.error.empty() &&
         (is_loopback(address.host) || address.host.ends_with(".localhost"));
}

std::optional<std::string_view> page_fields::grant_by(std::span<const std::string> listed) const {
  if (std::ranges::contains(listed, "*")) return "*";
  const auto is_this = [this](const std::string& one) {
    return origin && boost::beast::iequals(one, *origin);
  };
  return std::ranges::any_of(listed, is_this) ? origin : std::nullopt;
}

}  // namespace wirebird::control
