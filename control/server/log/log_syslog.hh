#pragma once

#include "control/server/log/log_stream.hh"
#include "control/server/log/log_target.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"

#include <string>

namespace wirebird::agent {

/// A syslog behind a socket. After a lost connection, later lines reconnect, at most once a second.
/// A line that the syslog does not accept within 10 s is lost.
class syslog_target final : public log_target {
 public:
  /// `url`: `udp://HOST:PORT`, `tcp://HOST:PORT` (port 514 if there is none) or `unix://PATH`;
  /// empty: the syslog of this machine, which has a format of its own.
  explicit syslog_target(std::string url);
  [[nodiscard]] std::string open() override;
  [[nodiscard]] int write(const log_record&) override;

 private:
  [[nodiscard]] int send(const std::string& line) const;

  std::string url_;
  std::string host_;  ///< this machine's name; empty: the local format
  owned_descriptor socket_;
  int error_ = 0;  ///< why there is no socket
  instant next_try_{};
};

}  // namespace wirebird::agent
