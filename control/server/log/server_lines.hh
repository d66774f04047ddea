#pragma once

#include "control/config/version.hh"
#include "control/server/log/log.hh"
#include "protocol/server_info.hh"

#include <string>

/// Lines about the server itself, in nats-server's words. Main thread.
namespace wirebird::agent {

inline void log_start(log& log, const protocol::server_info& identity, const std::string& commit) {
  log.info("Starting nats-server");
  log.info("  Version:  " + identity.version);
  log.info("  Wirebird: " + std::string(config::wirebird_version));
  log.info("  Git:      [" + (commit.empty() ? "not set" : commit) + "]");
  if (!identity.cluster.empty()) log.info("  Cluster:  " + identity.cluster);
  log.info("  Name:     " + identity.server_name);
  log.info("  ID:       " + identity.server_id);
}

/// For SIGUSR1.
inline void reopen_log(log& log) {
  if (!log.has_file())
    log.info("File log re-open ignored, not a file logger");
  else if (const std::string why_not = log.open(); !why_not.empty())
    log.error(why_not);
  else
    log.info("File log re-opened");
}

}  // namespace wirebird::agent
