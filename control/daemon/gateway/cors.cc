#include "control/daemon/gateway/cors.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::control::gateway {

void append_cors_fields(std::string& fields, const message& request,
                        std::span<const std::string> origins) {
  if (origins.empty() || find_field(fields, "Access-Control-Allow-Origin")) return;
  append_field(fields, "Vary", "Origin");
  const auto origin = find_field(request.fields, "Origin");
  if (!origin) return;
  const auto allowed = std::ranges::find_if(
      origins, [&](const std::string& one) { return one == "*" || is_same_name(one, *origin); });
  if (allowed == origins.end()) return;
  append_field(fields, "Access-Control-Allow-Origin", *allowed == "*" ? "*" : *origin);
  if (request.method != "OPTIONS")
    return append_field(fields, "Access-Control-Expose-Headers", "*");
  // GET, HEAD and POST need no permission. A wildcard would not cover Authorization.
  if (const auto names = find_field(request.fields, "Access-Control-Request-Headers"))
    append_field(fields, "Access-Control-Allow-Headers", *names);
  append_field(fields, "Access-Control-Max-Age", "600");
}

}  // namespace wirebird::control::gateway
