#include "control/config/command_line.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/os/child_process.hh"
#include "control/os/hidden_arguments.hh"
#include "control/server/check_options.hh"
#include "control/server/commit.hh"
#include "control/server/process/inherited_state.hh"
#include "control/server/process/send_signal.hh"
#include "control/server/process/standard_files.hh"
#include "control/server/server.hh"
#include "control/server/topology.hh"
#include "control/server/workers/allocator.hh"
#include "dataplane/tls/crypto/library.hh"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace {

/// The error comes last, so that a long usage text does not push it off the screen.
void print_outcome(const wirebird::config::command& command) {
  // The error is also wanted if nothing reads the usage text.
  if (!command.out.empty() && !command.error.empty()) std::signal(SIGPIPE, SIG_IGN);
  std::fputs(command.out.c_str(), stdout);
  std::fflush(stdout);
  std::fputs(command.error.c_str(), stderr);
}

}  // namespace

// A command such as `wirebird pub` does not get here; see command_dispatch.cc.
int main(int argc, char** argv) {
  wirebird::agent::allocator::stop_early_thread();
  wirebird::tls::count_library_memory();
  wirebird::agent::settle_inherited_state();
  wirebird::agent::hold_standard_files();
  // The keeper gives up privileges that exit handlers may need.
  if (argc > 0 && std::string_view(argv[0]) == wirebird::agent::keeper_name)
    wirebird::agent::exit_without_cleanup(wirebird::agent::run_keeper(argc, argv));
  if (std::getenv(wirebird::agent::engine_variable) != nullptr) {
    std::fputs("this is Wirebird, which cannot be its own storage engine\n", stderr);
    return 1;
  }
  const wirebird::agent::hidden_arguments arguments({argv, argv + argc}, {"pass", "auth"});
  const char* const* const words = arguments.given().data();
  std::string sleep_reason;
  wirebird::config::command command = wirebird::config::read_command_line(
      argc, words, wirebird::config::system_sources(), wirebird::agent::check_options,
      wirebird::source_commit, [&sleep_reason](const wirebird::config::options& run) {
        return sleep_reason = wirebird::agent::reason_to_sleep(run);
      });
  print_outcome(command);
  if (!command.signal.empty()) {
    const std::string program = std::filesystem::path(argv[0]).filename();
    const std::string why_not = wirebird::agent::send_signal(program, command.signal);
    if (!why_not.empty()) std::fputs((program + ": " + why_not + "\n").c_str(), stderr);
    return why_not.empty() ? 0 : 1;
  }
  if (!command.run) return command.exit_code;
  if (command.run->show_topology) return wirebird::agent::show_topology(*command.run);
  // A reload cannot change `idle`, so it keeps the default of the start even if the quota or the
  // affinity has changed.
  const auto as_at_start = [sleep_reason](const wirebird::config::options&) {
    return sleep_reason;
  };
  return wirebird::agent::run_server(std::move(*command.run), command.idle_notice, [=] {
    return wirebird::config::read_command_line(argc, words, wirebird::config::system_sources(false),
                                               nullptr, wirebird::source_commit, as_at_start,
                                               wirebird::config::occasion::reload);
  });
}
