#pragma once

#include "control/keeper/keeper.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/os/descriptor.hh"

#include <optional>
#include <string>
#include <string_view>

#include <sys/types.h>

namespace wirebird::agent {

/// A keeper process and the socket to it. No call blocks. Destroying it closes the socket, upon
/// which the keeper kills its engine and ends.
class keeper_link {
 public:
  struct packet {
    keeper_report type;
    std::string text;
  };

  /// A failure to start looks like a keeper that reports it.
  explicit keeper_link(const keeper_arguments&);
  ~keeper_link();
  keeper_link(const keeper_link&) = delete;
  keeper_link& operator=(const keeper_link&) = delete;

  [[nodiscard]] int descriptor() const noexcept { return socket_.get(); }
  /// returns: the next report, if one has arrived.
  [[nodiscard]] std::optional<packet> receive();
  /// The keeper has ended, and receive() has returned all its reports.
  [[nodiscard]] bool has_ended() const noexcept { return !socket_ && start_error_.empty(); }
  /// returns: false if it could not be sent.
  [[nodiscard]] bool configure(std::string_view setup);
  void stop() { command(keeper_command::stop); }
  void examine() { command(keeper_command::examine); }
  void retry_sources() { command(keeper_command::retry_sources); }
  void confirm_links() { command(keeper_command::linked); }

 private:
  void command(keeper_command);

  owned_descriptor socket_;
  pid_t pid_ = -1;
  std::string start_error_;
};

}  // namespace wirebird::agent
