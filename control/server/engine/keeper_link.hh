#pragma once

#include "control/keeper/keeper.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/os/descriptor.hh"
#include "control/os/event_loop.hh"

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
  keeper_link(event_loop&, const keeper_arguments&, event_loop::task on_readable);
  ~keeper_link();
  keeper_link(const keeper_link&) = delete;
  keeper_link& operator=(const keeper_link&) = delete;

  /// returns: the next report, if one has arrived.
  [[nodiscard]] std::optional<packet> receive();
  /// The keeper has ended, and receive() has returned all its reports.
  [[nodiscard]] bool has_ended() const noexcept { return !socket_ && start_error_.empty(); }
  /// returns: the signal that has ended the keeper, or an empty string. requires: has_ended().
  [[nodiscard]] std::string fatal_signal();
  /// returns: false if it could not be sent. `id`: only for a query.
  [[nodiscard]] bool send_file(keeper_command, std::string_view content,
                               const std::string& id = {});
  void command(keeper_command);
  /// Sends keeper_command::group_commit. returns: the worker's end of that socket, or none.
  [[nodiscard]] owned_descriptor begin_group_commit();

 private:
  owned_descriptor socket_;
  descriptor_watch watch_;
  pid_t pid_ = -1;
  std::string start_error_;
};

}  // namespace wirebird::agent
