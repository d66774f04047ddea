#pragma once

#include "control/commands/command_line.hh"
#include "control/commands/connect/settings.hh"
#include "control/common/http_client.hh"

#include <string>
#include <vector>

namespace wirebird::commands {

/// The options that say how to connect, named as in the `nats` CLI. They outrank its environment
/// variables, and those outrank a context. This object must outlive the parsing.
class connect_options {
 public:
  /// Adds `--server`, and a group with the other options, so it comes after the command's own.
  void add_to(command_line&);
  /// Adds only the group with the options for a monitoring port: TLS files and a login.
  void add_monitoring_to(command_line&);
  /// Adds only `--login`, for a command that uses add_to() and can also read a monitoring port.
  void add_monitor_login_to(command_line&);

  /// Whether the command line itself names a server, a context or a login.
  [[nodiscard]] bool is_given() const;
  /// The arguments of `--server`.
  [[nodiscard]] const std::vector<std::string>& urls() const noexcept { return urls_; }
  /// Whether the command line or the environment names a server or a context.
  [[nodiscard]] bool names_server() const;
  /// Throws a failure for contradictions, and for a context that cannot be read.
  [[nodiscard]] connect_settings settings() const;

  /// `url`: `[http://|https://]HOST:PORT`. Without a scheme, a TLS option selects HTTPS. Throws a
  /// failure for another form. The login is the first of: that in the URL, that of the flags,
  /// $WIREBIRD_MONITOR_LOGIN and `fallback_login`.
  [[nodiscard]] control::http_endpoint monitor_endpoint(
      const std::string& url, const std::string& fallback_login = "") const;
  [[nodiscard]] tls_files monitor_tls() const;

 private:
  void add_shared(command_line&);
  [[nodiscard]] std::string named_context() const;

  std::vector<std::string> urls_;
  connect_settings given_;
  std::string context_;
  std::string monitor_login_;
  bool ignores_context_ = false;
};

/// For an HTTP URL, whose login the commands must neither show nor look up.
[[nodiscard]] std::string without_login(std::string url);

/// `$NATS_TIMEOUT` in seconds, or `otherwise`.
[[nodiscard]] double usual_timeout(double otherwise);

/// Describes the status of a failed monitoring request.
[[nodiscard]] std::string monitor_status(unsigned status);

}  // namespace wirebird::commands
