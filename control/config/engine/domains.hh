#pragma once

#include "control/config/options.hh"

namespace wirebird::config {

/// Adds the mappings that JetStream domains need. With `has_jetstream`, API calls that name this
/// server's domain become plain ones; without, plain ones go to the account's `default_js_domain`.
void add_domain_mappings(accounts::account&, const jetstream_options&, bool has_jetstream);

/// The accounts of the options with those mappings.
[[nodiscard]] accounts::account_list with_domain_mappings(const options&);

}  // namespace wirebird::config
