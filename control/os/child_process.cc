#include "control/os/child_process.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

// Null unless the program is linked with LeakSanitizer.
extern "C" [[gnu::weak]] void __lsan_do_leak_check();  // NOLINT(bugprone-reserved-identifier)

namespace wirebird::agent {

namespace {

/// The variables that a program needs to run; others of our environment may hold secrets.
std::vector<char*> environment_of_child(std::initializer_list<std::string_view> more) {
  constexpr std::array<std::string_view, 5> needed{
      "PATH=", "TZ=", "LANG=", "LC_ALL=", "LD_LIBRARY_PATH="};
  std::vector<char*> kept;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view entry(*each);
    const bool is_sanitizer = entry.substr(0, entry.find('=')).ends_with("SAN_OPTIONS");
    const auto begins = [entry](std::string_view name) { return entry.starts_with(name); };
    if (is_sanitizer || std::ranges::any_of(needed, begins) || std::ranges::any_of(more, begins))
      kept.push_back(*each);
  }
  kept.push_back(nullptr);
  return kept;
}

}  // namespace

// posix_spawn() shares our memory until the child's exec, so a start does not slow down the
// workers, and the child inherits nothing that DPDK has opened.
pid_t spawn_child(const std::string& program, std::vector<std::string> arguments, int link,
                  std::initializer_list<std::string_view> variables) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, link, link_descriptor_in_child);
  posix_spawn_file_actions_addclosefrom_np(&files, link_descriptor_in_child + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  // The child would inherit an ignored signal.
  sigset_t all;
  sigfillset(&all);
  posix_spawnattr_setsigdefault(&attributes, &all);
  // Ctrl-C at a terminal is for the server; the child ends with it.
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);

  std::vector<char*> words;
  words.reserve(arguments.size() + 1);
  for (std::string& each : arguments) words.push_back(each.data());
  words.push_back(nullptr);
  const std::vector<char*> environment = environment_of_child(variables);
  pid_t child = -1;
  const int error =
      posix_spawn(&child, program.c_str(), &files, &attributes, words.data(), environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  errno = error;
  return error == 0 ? child : -1;
}

std::string exit_cause(int status) {
  if (WIFSIGNALED(status)) return strsignal(WTERMSIG(status));
  return WEXITSTATUS(status) == 0 ? "" : "exit code " + std::to_string(WEXITSTATUS(status));
}

void exit_without_cleanup(int exit_code) {
  if (__lsan_do_leak_check != nullptr) __lsan_do_leak_check();
  _exit(exit_code);
}

}  // namespace wirebird::agent
