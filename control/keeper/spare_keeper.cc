#include "control/keeper/spare_keeper.hh"

#include "control/keeper/keeper_messages.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

namespace wirebird::agent {

namespace {

/// The new program closes the inherited lock, and so gets its own only after the old engine's end.
[[noreturn]] void stand_by(int lifeline, std::vector<std::string>& command) {
  prctl(PR_SET_NAME, "wirebird-spare");
  // Otherwise keepers that crash at once would replace each other without a pause.
  const auto earliest = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  char byte = 0;
  while (read(lifeline, &byte, 1) < 0 && errno == EINTR) {
  }
  byte = static_cast<char>(keeper_report::replaced);
  if (send(keeper_socket, &byte, 1, MSG_NOSIGNAL) != 1) _exit(0);  // wirebird is gone as well
  std::this_thread::sleep_until(earliest);
  fcntl(keeper_socket, F_SETFD, 0);
  std::vector<char*> words;
  words.reserve(command.size() + 1);
  for (std::string& each : command) words.push_back(each.data());
  words.push_back(nullptr);
  execv("/proc/self/exe", words.data());
  _exit(1);
}

}  // namespace

spare_keeper::spare_keeper(std::vector<std::string> command) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
  owned_descriptor ours(ends[0]);
  const owned_descriptor theirs(ends[1]);
  pid_ = fork();
  if (pid_ == 0) {
    close(ours.get());
    stand_by(theirs.get(), command);
  }
  if (pid_ > 0) lifeline_ = std::move(ours);
}

spare_keeper::~spare_keeper() {
  if (pid_ <= 0) return;
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

}  // namespace wirebird::agent
