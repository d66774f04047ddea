#pragma once

#include "control/daemon/gateway/message.hh"

#include <span>
#include <string>

namespace wirebird::control::gateway {

/// returns: whether the request may call a subject: it comes from a program, from a page of the
/// gateway's own origin, or from one of `origins`. Any thread.
[[nodiscard]] bool is_from_admitted_page(const message& request,
                                         std::span<const std::string> origins);

/// Adds the fields that let a web page of one of `origins` send this request and read the response
/// (the CORS protocol of the Fetch standard). `*` stands for every origin. Cookies are not allowed.
/// A response whose service has named an origin stays as it is. Any thread.
void append_cors_fields(std::string& fields, const message& request,
                        std::span<const std::string> origins);

}  // namespace wirebird::control::gateway
