#include "control/daemon/service.hh"
#include "control/os/child_process.hh"
#include "control/process/own_log.hh"
#include "control/process/sandbox.hh"
#include "control/process/shortage.hh"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace {

/// Connects to a wirebird with `control: external` that listens at this path.
/// returns: the socket, or -1 after a line on stderr.
int connect_to(std::string_view path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int made = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (connect(made, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return made;
  wirebird::control::own_log().write(std::string("--connect: ") + std::strerror(errno));
  return -1;
}

/// returns: the number in `--name=number`, or nothing for any other argument.
std::optional<int> number_of(std::string_view argument, std::string_view name) {
  if (!argument.starts_with(name)) return std::nullopt;
  argument.remove_prefix(name.size());
  int value = 0;
  const char* const end = argument.data() + argument.size();
  const auto parsed = std::from_chars(argument.data(), end, value);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return value;
}

/// Opens /dev/null for each of stdin, stdout and stderr that is closed. Otherwise a socket could
/// get that number, and with it everything that this process prints.
void hold_standard_files() {
  int made = 0;  // open() returns the lowest free number
  while (made >= 0 && made <= STDERR_FILENO) made = open("/dev/null", O_RDWR);
  if (made > STDERR_FILENO) close(made);
}

}  // namespace

int main(int argc, char** argv) {
  hold_standard_files();
  std::optional<int> link;
  bool is_external = false;
  std::optional<int> parent;
  constexpr std::string_view connect_flag = "--connect=";
  if (std::find(argv, argv + argc, std::string_view("--log_format=json")) != argv + argc)
    wirebird::control::own_log::use_json();
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    if (argument.starts_with(connect_flag)) {
      link = connect_to(argument.substr(connect_flag.size()));
      if (*link < 0) return 1;
      parent = getppid();
      is_external = true;
    }
    if (const auto value = number_of(argv[i], "--link=")) link = value;
    if (const auto value = number_of(argv[i], "--parent=")) parent = value;
  }
  if (!link || !parent) {
    std::fputs(
        "wirebird starts wirebird-control, or a service manager does, with --connect=PATH:\n"
        "the control_link of a wirebird with control: external\n",
        stderr);
    return 2;
  }
  // A service manager signals all processes of a unit. wirebird decides when this one and its
  // children end, so that they outlast lame duck mode and can withdraw the server.
  if (!is_external)
    for (const int each : {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}) std::signal(each, SIG_IGN);
  wirebird::control::raise_limits();
  if (const std::string why = wirebird::control::drop_rights(); !why.empty())
    wirebird::control::own_log().write(why);
  // This process ends with wirebird, even if wirebird ended before this call.
  if (!is_external) prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != *parent) return 0;
  std::signal(SIGPIPE, SIG_IGN);
  // Static, so that the leak check finds it.
  static auto* volatile const all = new wirebird::control::service(*link);
  const int exit_code = all->run();
  // The arena may still render pages, so no destructor runs.
  std::fflush(stderr);
  wirebird::agent::exit_without_cleanup(exit_code);
}
