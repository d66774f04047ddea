#include "dataplane/broker/insight/trace_sampling.hh"

#include "protocol/headers.hh"
#include "protocol/json_writer.hh"

#include <charconv>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace wirebird::broker {

namespace {

/// A sample stays in memory until its response comes, so what it keeps of the headers is bounded.
constexpr std::size_t kept_bytes_max = 1024;

/// Values by name, in the spelling of HTTP: `X-B3-Sampled`.
using trace_headers = std::map<std::string, std::vector<std::string>>;

std::string canonical_name(std::string_view name) {
  std::string canonical(name);
  bool is_first = true;
  for (char& letter : canonical) {
    if (is_first && letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
    if (!is_first && letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    is_first = letter == '-';
  }
  return canonical;
}

bool is_about_tracing(std::string_view name) noexcept {
  return name == "Uber-Trace-Id" || name.starts_with("Uberctx-") || name.starts_with("X-B3-") ||
         name == "B3" || name == "Traceparent" || name == "Tracestate";
}

/// returns: the field with this number, counted from 0; empty if there are fewer.
std::string_view field_of(std::string_view value, char separator, std::size_t number) noexcept {
  for (; number > 0; --number) {
    const std::size_t end = value.find(separator);
    if (end == std::string_view::npos) return {};
    value.remove_prefix(end + 1);
  }
  return value.substr(0, value.find(separator));
}

bool has_sampled_flag(std::string_view hex) noexcept {
  unsigned flags = 0;
  const char* const end = hex.data() + hex.size();
  return std::from_chars(hex.data(), end, flags, 16).ptr == end && (flags & 1U) != 0;
}

bool is_sampled(const trace_headers& found) {
  const auto value = [&found](const char* name) -> std::optional<std::string_view> {
    const auto place = found.find(name);
    if (place == found.end()) return std::nullopt;
    return place->second.front();
  };
  if (const auto jaeger = value("Uber-Trace-Id"))
    return has_sampled_flag(field_of(*jaeger, ':', 3));
  if (const auto decided = value("X-B3-Sampled")) return *decided == "1";
  if (value("X-B3-Traceid")) return true;
  if (const auto single = value("B3")) return *single != "0" && field_of(*single, '-', 2) != "0";
  const auto parent = value("Traceparent");
  return parent && has_sampled_flag(field_of(*parent, '-', 3));
}

}  // namespace

std::string sampled_trace_headers(std::string_view block) {
  trace_headers found;
  std::size_t bytes = 0;
  for (const protocol::headers::pair& each : protocol::headers(block)) {
    const std::size_t size = each.name.size() + each.value.size();
    if (bytes + size > kept_bytes_max) continue;
    std::string name = canonical_name(each.name);
    if (!is_about_tracing(name)) continue;
    bytes += size;
    found[std::move(name)].emplace_back(each.value);
  }
  if (!is_sampled(found)) return {};
  protocol::json_object_writer json;
  for (const auto& [name, values] : found) json.add(name, values);
  return std::move(json).finish();
}

}  // namespace wirebird::broker
