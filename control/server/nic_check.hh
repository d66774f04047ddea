#pragma once

#include "control/server/control_link/control_link.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "control/server/workers/worker_pool.hh"
#include "dataplane/worker/clock.hh"

#include <string>

namespace wirebird::agent {

/// Looks at the NICs when that is due, and acts on what has changed. Main thread.
inline void check_nic(transport& connections, worker_pool& workers, control_link& control,
                      log& sink) {
  const std::vector<nic_report> reports = connections.check_nics(worker::read_clock());
  std::string metrics;
  for (std::size_t nic = 0; nic < reports.size(); ++nic) {
    if (reports[nic].announces) workers.announce_addresses(connections.nics()[nic].first_worker());
    metrics += reports[nic].metrics;
  }
  if (!metrics.empty()) control.show_nic(metrics);
  for (const nic_report& report : reports) {
    for (const std::string& line : report.warnings) sink.warning(line);
    for (const std::string& line : report.notes) sink.info(line);
  }
}

}  // namespace wirebird::agent
