#pragma once

#include "control/config/engine/version.hh"
#include "dataplane/base/result.hh"

#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

struct engine_program {
  std::string path;
  config::engine_version version;
  std::string error;  ///< not empty: there is none, and the other fields are not valid
  unsigned api_level = 0;
};

/// The files that may be the engine, in order of preference, without this program itself.
/// `configured`: a path, a name to search for, or empty for `nats-server`.
[[nodiscard]] std::vector<std::string> engine_candidates(const std::string& configured);

/// Runs the candidates until one turns out to be a nats-server that is recent enough.
[[nodiscard]] engine_program choose_engine(const std::vector<std::string>& candidates,
                                           const std::string& configured);

/// Fails if the program would lose something of the store. It changes no file.
result<> check_store(const engine_program&, const std::string& store_dir, bool is_clustered);

/// Lets the program check the text of a configuration file.
result<> check_configuration(const engine_program&, const std::string& text);

/// check_store() cannot see what encrypted streams need. returns: a warning if a newer release ran
/// on the store last.
[[nodiscard]] std::optional<std::string> downgrade_warning(const engine_program&,
                                                           const std::string& store_dir);

}  // namespace wirebird::agent
