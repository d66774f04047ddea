#include "control/daemon/gateway/cors.hh"

#include "control/common/web_origins.hh"

#include <string_view>

namespace wirebird::control::gateway {

namespace {

page_fields page_of(const message& request) {
  return {find_field(request.fields, "Origin"), find_field(request.fields, "Sec-Fetch-Site"),
          find_field(request.fields, "Host").value_or("")};
}

}  // namespace

bool is_from_admitted_page(const message& request, std::span<const std::string> origins) {
  const page_fields page = page_of(request);
  return !page.is_foreign() || page.grant_by(origins);
}

void append_cors_fields(std::string& fields, const message& request,
                        std::span<const std::string> origins) {
  if (origins.empty() || find_field(fields, "Access-Control-Allow-Origin")) return;
  append_field(fields, "Vary", "Origin");
  const page_fields page = page_of(request);
  const auto granted = page.grant_by(origins);
  if (!page.origin || !granted) return;
  append_field(fields, "Access-Control-Allow-Origin", *granted);
  if (request.method != "OPTIONS")
    return append_field(fields, "Access-Control-Expose-Headers", "*");
  // GET, HEAD and POST need no permission. A wildcard would not cover Authorization.
  if (const auto names = find_field(request.fields, "Access-Control-Request-Headers"))
    append_field(fields, "Access-Control-Allow-Headers", *names);
  append_field(fields, "Access-Control-Max-Age", "600");
}

}  // namespace wirebird::control::gateway
