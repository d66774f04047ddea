#include "control/config/host_port.hh"

#include <algorithm>

namespace wirebird::config {

std::optional<address_parts> split_host_port(std::string_view text) {
  const bool bracketed = text.starts_with('[');
  const std::size_t end = bracketed ? text.find(']') : text.find(':');
  if (bracketed && end == text.npos) return {};
  const std::string_view host = bracketed ? text.substr(1, end - 1) : text.substr(0, end);
  const std::string_view rest = text.substr(std::min(text.size(), bracketed ? end + 1 : end));
  if (rest.empty()) return address_parts{std::string(host), {}};
  if (rest.front() != ':' || rest.find(':', 1) != rest.npos) return {};
  return address_parts{std::string(host), std::string(rest.substr(1))};
}

std::string address_fault(std::string_view text) {
  const std::string start = text.empty() ? "" : "address " + std::string(text) + ": ";
  const auto colon = text.rfind(':');
  if (colon == text.npos) return start + "missing port in address";
  if (!text.starts_with('['))
    return text.find(':') == colon ? "" : start + "too many colons in address";
  const auto bracket = text.find(']');
  if (bracket == text.npos) return start + "missing ']' in address";
  if (bracket + 1 == colon) return "";
  const bool has_more = text.substr(bracket + 1).starts_with(':');
  return start + (has_more ? "too many colons in address" : "missing port in address");
}

}  // namespace wirebird::config
