#include "control/commands/messages/shell_command.hh"

#include "control/commands/messages/stop_signals.hh"
#include "control/commands/messages/text.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::commands {

namespace {

[[noreturn]] void fail_to_run(const std::string& command, int error) {
  throw failure("cannot run " + command + ": " + std::strerror(error));
}

pid_t spawn_shell(std::string command, int input, int output) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  std::string shell = "sh", flag = "-c";
  const std::array<char*, 4> words{shell.data(), flag.data(), command.data(), nullptr};
  pid_t child = 0;
  const int error = posix_spawn(&child, "/bin/sh", &files, &attributes, words.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) fail_to_run(command, error);
  return child;
}

}  // namespace

shell_result run_for_request(const std::string& command, const message& request,
                             std::size_t size_max) {
  const std::unique_ptr<FILE, int (*)(FILE*)> input(std::tmpfile(), &std::fclose);
  if (!input) throw failure(std::string("no temporary file: ") + std::strerror(errno));
  std::fwrite(request.body.data(), 1, request.body.size(), input.get());
  // The command must not take a part of the request for the whole.
  if (std::fflush(input.get()) != 0 || std::ferror(input.get()) != 0 ||
      std::fseek(input.get(), 0, SEEK_SET) != 0)
    return {.has_failed = true};
  setenv("NATS_SUBJECT", request.subject.c_str(), 1);
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) fail_to_run(command, errno);
  const owned_descriptor reading(ends[0]);
  owned_descriptor writing(ends[1]);
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the kernel keeps no exit code
  const pid_t child = spawn_shell(command, fileno(input.get()), writing.get());
  stop_signals::share_end_with(child);
  writing.reset();
  shell_result made{read_all(reading.get(), "the output of the command", size_max + 2)};
  if (made.output.ends_with('\n')) made.output.pop_back();
  int status = 0;
  made.has_failed = waitpid(child, &status, 0) != child || status != 0;
  stop_signals::share_end_with(0);
  return made;
}

}  // namespace wirebird::commands
