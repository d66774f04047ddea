#pragma once

#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"

#include <memory>
#include <string>

/// The server that `wirebird reload` and `wirebird status` act on. Errors are thrown as `failure`.
namespace wirebird::commands {

struct server_status {
  std::string name{};
  std::string version{};
  std::string state{};  ///< starting, not_ready, reloading, ready, lame_duck or stopping
  bool has_reload_failed = false;
  std::string health_error{};  ///< why the server is not ready, if it says so
  std::string reload_error{};  ///< only a process on this machine reports it
};

class managed_server {
 public:
  using clock = connection::clock;

  virtual ~managed_server() = default;
  /// Waits for the result until `end`. returns: the name of the server. Throws its refusal.
  virtual std::string reload(clock::time_point end) = 0;
  /// Waits for one response until `end`.
  [[nodiscard]] virtual server_status status(clock::time_point end) = 0;
};

/// A process on this machine. `target`: as for `--signal`, a PID, a PID file, or empty.
[[nodiscard]] std::unique_ptr<managed_server> local_server(const std::string& target);
/// The server at a client port, with a user of the system account, or at a monitoring port.
[[nodiscard]] std::unique_ptr<managed_server> remote_server(const connect_options&);

/// The failure for a reload that the server has refused.
[[nodiscard]] failure reload_failure(const std::string& name, const std::string& error);

}  // namespace wirebird::commands
