#pragma once

#include "control/config/options.hh"
#include "dataplane/auth/mqtt_rates.hh"

#include <memory>

namespace wirebird::config {

/// returns: null unless a client of the MQTT port can have a rate limit, or `had_limits`. After
/// such a reload the workers must tell a user whose limit is lifted from one that is removed.
[[nodiscard]] std::shared_ptr<const auth::mqtt_rates> mqtt_rates_of(const options&,
                                                                    bool had_limits = false);

}  // namespace wirebird::config
