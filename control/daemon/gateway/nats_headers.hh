#pragma once

#include "control/daemon/services/settings.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control::gateway {

/// Makes the header block of a NATS message from HTTP fields, lines `Name: value CR LF`.
///
/// NATS differs from HTTP in two ways (ADR-4). Its headers are ASCII, and some clients stop reading
/// at any other byte, so those are percent-encoded. The case of names matters, while proxies and
/// HTTP/2 change it, so names get a canonical spelling. The settings can turn off both.
/// returns: nothing if the fields are not UTF-8. Any thread.
[[nodiscard]] std::optional<std::string> nats_headers_of(std::string_view fields,
                                                         const services_settings&);

}  // namespace wirebird::control::gateway
