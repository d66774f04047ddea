#pragma once

#include "control/server/control_link/control_link.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "control/server/workers/worker_pool.hh"
#include "dataplane/worker/clock.hh"

#include <string>

namespace wirebird::agent {

/// Looks at the port's NIC when that is due, and acts on what has changed. Main thread.
inline void check_nic(transport& connections, worker_pool& workers, control_link& control,
                      log& sink) {
  const nic_report report = connections.check_nic(worker::read_clock());
  if (report.announces) workers.announce_addresses();
  if (!report.metrics.empty()) control.show_nic(report.metrics);
  for (const std::string& line : report.warnings) sink.warning(line);
  for (const std::string& line : report.notes) sink.info(line);
}

}  // namespace wirebird::agent
