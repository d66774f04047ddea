#pragma once

#include <string>

#include <sys/types.h>

/// `nats-server --signal` without a PID signals the only process whose name contains "nats-server".
/// If that were the engine, the command would report success and leave the node as it was.
namespace wirebird::agent {

/// A temporary symbolic link, through which a program gets the process name "storage-engine". That
/// name avoids "wirebird" too, because `pkill wirebird` means the server.
class engine_alias {
 public:
  explicit engine_alias(const std::string& program);
  ~engine_alias();
  engine_alias(const engine_alias&) = delete;
  engine_alias& operator=(const engine_alias&) = delete;

  /// Empty for a script, which may use its own path, and if no directory is writable.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  std::string directory_;
  std::string path_;
};

/// Whether `nats-server --signal` would find this process.
[[nodiscard]] bool has_nats_server_name(pid_t);

/// For an engine without an alias: an idle child that the command finds as well, so that it refuses
/// to choose. The child ends with this object, and with the keeper.
class signal_guard {
 public:
  signal_guard();
  ~signal_guard();
  signal_guard(const signal_guard&) = delete;
  signal_guard& operator=(const signal_guard&) = delete;

 private:
  pid_t pid_ = -1;
};

}  // namespace wirebird::agent
