#pragma once

#include "control/config/engine/version.hh"
#include "control/config/options.hh"
#include "dataplane/base/result.hh"

#include <string>
#include <vector>

/// Whether a release of nats-server suits the options as their storage engine.
namespace wirebird::agent {

/// Fails if the release has security advisories and several accounts could reach it.
result<> check_advisories(const config::options&, const config::engine_version&,
                          const std::string& program);

/// Fails if `jetstream { limits }` has changed and this release would need a restart for that.
result<> check_limits_change(const config::options& now, const config::options& next,
                             const config::engine_version&);

[[nodiscard]] std::vector<std::string> engine_warnings(const config::options&,
                                                       const config::engine_version&);

/// For `-t`: makes the checks of a start, without locking or changing the store. An engine that is
/// absent gets a warning, because the file may be meant for another machine. returns: the warnings.
result<std::vector<std::string>> check_engine(const config::options&);

}  // namespace wirebird::agent
