#pragma once

#include "control/config/rows/reading.hh"

#include <optional>

/// The block `proxies`, and the field `proxy_required` of logins.
namespace wirebird::config {

void read_trusted_proxies(reading&, const entry&);
[[nodiscard]] std::optional<value> trusted_proxies_value(const options&);
void read_proxy_required(reading&, const entry&, bool& is_required);

}  // namespace wirebird::config
