#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The `store_dir` that nats-server uses if none is configured.
[[nodiscard]] std::string default_store_dir(const char* temporary = std::getenv("TMPDIR"));

/// The keeper's command line. It holds no secret.
struct keeper_arguments {
  std::string store_dir;
  std::string program;  ///< as configured; may be empty
  std::string user;     ///< likewise
  bool is_clustered = false;
  std::vector<unsigned> cpus;  ///< for the engine; empty: all

  [[nodiscard]] std::vector<std::string> words() const;
  /// returns: nothing if there are too few.
  [[nodiscard]] static std::optional<keeper_arguments> from_words(const std::vector<std::string>&);
};

/// The main function of the keeper process, which takes the store and keeps an engine running on
/// it. It talks to wirebird as keeper_messages.hh says. returns: the exit code.
[[nodiscard]] int run_keeper(int argc, char** argv);

}  // namespace wirebird::agent
