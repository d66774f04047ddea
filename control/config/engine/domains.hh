#pragma once

#include "control/config/options.hh"

namespace wirebird::config {

/// Adds the mappings that JetStream domains need. In an account with JetStream, API calls that name
/// this server's domain become plain ones, even if other servers store the streams. In other
/// accounts, plain ones go to the `default_js_domain`.
void add_domain_mappings(accounts::account&, const jetstream_options&, bool enables_jetstream);

/// The accounts of the options with those mappings and with `has_jetstream`.
[[nodiscard]] accounts::account_list with_jetstream_rules(const options&);

}  // namespace wirebird::config
