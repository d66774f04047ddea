#pragma once

#include "control/commands/messages/connection.hh"
#include "control/discovery/registry.hh"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::commands {

/// The tier itself as a directory: an instance is present while it answers `$SRV.PING`, `INFO` and
/// `STATS` (NATS ADR-32). Its metadata has the address under `http`. When its server fails or
/// enters lame duck mode, it moves to another one, given or learnt.
class presence final : public control::directory {
 public:
  /// `servers`: at least one. `prefix`: stands in place of `$SRV`.
  presence(std::vector<server_url> servers, control::server_entry instance, std::string prefix);

  [[nodiscard]] std::string name() const override { return "nats"; }
  /// Answers for a tenth of a second; to be called without a pause.
  void announce() override;
  void withdraw() override { link_.reset(); }

 private:
  /// Replaces the connection with one to the next server. A failure leaves the old one.
  void move_on();
  void serve();
  void learn_servers();
  void answer(const message& question);

  std::vector<server_url> servers_;  ///< those given, then those learnt
  const std::size_t given_;
  std::size_t attempts_ = 0;
  std::string user_info_;  ///< of the last login that succeeded
  const control::server_entry instance_;
  const std::string prefix_;
  const std::string started_;
  std::unique_ptr<connection> link_;
  connection::clock::time_point next_ping_{};
};

}  // namespace wirebird::commands
