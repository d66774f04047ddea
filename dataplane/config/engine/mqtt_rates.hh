#pragma once

#include "dataplane/auth/mqtt_rates.hh"
#include "dataplane/config/options.hh"

#include <memory>

namespace wirebird::config {

/// returns: null unless a client of the MQTT port can have a rate limit.
[[nodiscard]] std::shared_ptr<const auth::mqtt_rates> mqtt_rates_of(const options&);

}  // namespace wirebird::config
