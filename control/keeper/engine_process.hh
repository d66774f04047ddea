#pragma once

#include "control/keeper/engine_name.hh"
#include "control/os/descriptor.hh"

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

/// The timer slack of an engine, unless the operator has chosen one.
enum class timer_slack : std::uint8_t {
  /// While the engine has work, the monitor thread of its Go runtime sleeps for 20 us at a time.
  /// With a slack of 1 ms, that thread does not wake for each call.
  raised,
  /// The monitor thread also replaces a thread that waits for the disk. If each write is
  /// synchronous, that must not take a millisecond.
  inherited,
};

/// One run of the engine's program, as a child of the keeper. It ends with this object, and with
/// the keeper.
class engine_process {
 public:
  /// `inherited`: descriptors that stay open in it. A failure to start looks like a program that
  /// prints the cause and exits. `filter_socket`: for install_call_filter(), unless it is -1.
  engine_process(const std::string& program, std::vector<std::string> arguments,
                 std::initializer_list<int> inherited, timer_slack = timer_slack::raised,
                 int filter_socket = -1);
  ~engine_process();
  engine_process(const engine_process&) = delete;
  engine_process& operator=(const engine_process&) = delete;

  /// Readable when read_lines() will not block.
  [[nodiscard]] int output() const noexcept { return output_.get(); }
  /// returns: the next lines of its standard output and error; nothing once it has closed them.
  [[nodiscard]] std::optional<std::vector<std::string>> read_lines();
  /// The log shows this process ID. The program may be a script with nats-server as its child.
  void on_logged_pid(pid_t server);
  /// returns: the program, and then nats-server if that is another process.
  [[nodiscard]] std::vector<pid_t> pids() const;
  /// Signals nats-server. SIGKILL also goes to the script.
  void signal(int number) const;
  /// Kills it if it still runs. returns: how it ended, such as `exit code 1`; empty for success.
  [[nodiscard]] std::string finish();

 private:
  pid_t pid_ = -1;
  pid_t server_ = 0;
  std::optional<engine_alias> alias_;  ///< until output shows that the program has started
  std::optional<signal_guard> guard_;
  owned_descriptor output_;
  /// A pipe whose reading end the program inherits. The kernel signals the owner of that end when
  /// the other one closes, which ends a nats-server behind a script together with the keeper.
  std::array<owned_descriptor, 2> lifeline_;
  std::string partial_line_;
};

struct program_result {
  bool has_succeeded = false;
  std::string output;  ///< its lines, joined by `; `
};

/// Runs the program to its end, for a limited time.
[[nodiscard]] program_result run_briefly(const std::string& program,
                                         std::vector<std::string> arguments,
                                         std::initializer_list<int> inherited = {});

/// The path under which a child reads a file that it has inherited.
[[nodiscard]] inline std::string inherited_path(const owned_descriptor& file) {
  return "/proc/self/fd/" + std::to_string(file.get());
}

}  // namespace wirebird::agent
