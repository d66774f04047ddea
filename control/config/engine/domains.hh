#pragma once

#include "control/config/options.hh"

#include <string>

namespace wirebird::config {

/// Adds the mappings that JetStream domains need. In an account with JetStream, API calls that name
/// this server's domain become plain ones, even if other servers store the streams. So do those of
/// an account that only imports the plain calls. In other accounts, plain calls go to the
/// `default_js_domain`.
void add_domain_mappings(accounts::account&, const jetstream_options&, bool enables_jetstream);

/// Whether the system account needs add_system_domain_mapping(). A standalone engine maps these
/// subjects itself, but a clustered one does not map what arrives on its route.
[[nodiscard]] bool maps_system_domain(const options&) noexcept;
/// Makes the API calls of the system account that name this domain plain ones.
void add_system_domain_mapping(accounts::account&, const std::string& domain);

/// The accounts of the options with those mappings and with `has_jetstream`.
[[nodiscard]] accounts::account_list with_jetstream_rules(const options&);

}  // namespace wirebird::config
