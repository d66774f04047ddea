#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <string>
#include <string_view>

/// When the server's own certificates expire.
namespace wirebird::control {

/// Adds `tls_cert_not_after` if this use of TLS has a certificate. As in nats-server, it describes
/// the first of several.
void add_certificate_expiry(json_text&, const protocol::plane::tls_settings&, std::string_view use);
/// Adds the earliest expiry of each use.
void add_certificate_metrics(metrics_text&, const protocol::plane::tls_settings&);

}  // namespace wirebird::control
