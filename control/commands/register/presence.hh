#pragma once

#include "control/commands/connect/connection.hh"
#include "control/registry/registry.hh"

#include <memory>
#include <string>

namespace wirebird::commands {

/// The tier itself as a directory: an instance is present while it answers `$SRV.PING`, `INFO` and
/// `STATS` (NATS ADR-32). Its metadata has the address under `http`. When its server fails or
/// enters lame duck mode, it moves to another one, given or learnt.
class presence final : public control::directory {
 public:
  /// `tier`: has at least one server. `prefix`: stands in place of `$SRV`.
  presence(connect_settings tier, control::server_entry instance, std::string prefix);

  [[nodiscard]] std::string name() const override { return "nats"; }
  /// Answers for a tenth of a second; to be called without a pause.
  void announce() override;
  void withdraw() override { link_.reset(); }

 private:
  /// Replaces the connection with one to the next server. A failure leaves the old one.
  void move_on();
  void serve();
  void answer(const message& question);

  connect_settings settings_;
  client::server_pool servers_;
  const control::server_entry instance_;
  const std::string prefix_;
  const std::string started_;
  std::unique_ptr<connection> link_;
  connection::clock::time_point next_ping_{};
};

}  // namespace wirebird::commands
