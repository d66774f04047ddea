#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

/// What other endpoints show of gateways. plan_gatewayz() is in page.hh.
namespace wirebird::control {

/// Adds the members of `gateway` in /varz.
void add_gateway_options(json_text&, const gateway_settings&);
/// Adds the member `gateways` of STATSZ, unless there are none.
void add_gateway_statistics(json_text&, const snapshot&);
void add_gateway_metrics(metrics_text&, const snapshot&);

}  // namespace wirebird::control
