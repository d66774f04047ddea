#pragma once

#include "control/daemon/gateway/message.hh"

#include <span>
#include <string>

namespace wirebird::control::gateway {

/// Adds the fields that let a web page of one of `origins` send this request and read the response
/// (the CORS protocol of the Fetch standard). `*` stands for every origin. Cookies are not allowed.
/// A response whose service has named an origin stays as it is. Any thread.
void append_cors_fields(std::string& fields, const message& request,
                        std::span<const std::string> origins);

}  // namespace wirebird::control::gateway
