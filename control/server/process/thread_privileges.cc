#include "control/server/process/thread_privileges.hh"

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

std::atomic<std::uint64_t> capabilities_of_threads{0};

/// The defaults describe a thread that has ended.
struct thread_status {
  std::uint64_t permitted = 0;
  std::uint64_t blocked_signals = 0;
  bool no_new_privs = true;

  [[nodiscard]] bool is_restricted() const noexcept {
    return no_new_privs && (permitted & ~capabilities_of_threads) == 0;
  }
  [[nodiscard]] bool blocks(int signal) const noexcept {
    return (blocked_signals >> (signal - 1) & 1) != 0;
  }
};

thread_status status_of_thread(const std::filesystem::path& task) {
  thread_status status;
  std::ifstream file(task / "status");
  file >> std::hex;
  for (std::string word; file >> word; std::getline(file, word)) {
    if (word == "CapPrm:") file >> status.permitted;
    if (word == "SigBlk:") file >> status.blocked_signals;
    if (word == "NoNewPrivs:") file >> status.no_new_privs;
  }
  return status;
}

/// It makes the system calls itself, because libcap-ng is not safe in a signal handler.
void restrict_this_thread(int /*signal*/) {
  const int saved_errno = errno;
  const std::uint64_t kept = capabilities_of_threads;
  for (unsigned long each = 0; each < 64; ++each)
    if ((kept >> each & 1) == 0) prctl(PR_CAPBSET_DROP, each, 0, 0, 0);
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  syscall(SYS_capget, &header, sets.data());
  for (std::size_t i = 0; i < sets.size(); ++i) {
    sets[i].permitted &= static_cast<std::uint32_t>(kept >> (32 * i));
    sets[i].effective &= sets[i].permitted;
    sets[i].inheritable = 0;
  }
  syscall(SYS_capset, &header, sets.data());
  errno = saved_errno;
}

result<> restrict_thread(const std::filesystem::path& task) {
  constexpr int attempts_max = 30'000;
  const std::string id = task.filename();
  const thread_status before = status_of_thread(task);
  if (before.is_restricted() || before.blocks(SIGURG) ||
      tgkill(getpid(), std::stoi(id), SIGURG) != 0)
    return {};
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    if (status_of_thread(task).is_restricted()) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return std::unexpected("user: thread " + id + " does not give up its capabilities");
}

}  // namespace

result<> restrict_other_threads() {
  capabilities_of_threads = status_of_thread("/proc/thread-self").permitted;
  struct sigaction action {};
  struct sigaction previous {};
  action.sa_handler = restrict_this_thread;
  action.sa_flags = SA_RESTART;
  sigaction(SIGURG, &action, &previous);
  result<> done;
  std::error_code error;
  for (std::filesystem::directory_iterator task("/proc/self/task", error), end;
       done && !error && task != end; task.increment(error))
    done = restrict_thread(task->path());
  sigaction(SIGURG, &previous, nullptr);
  return done;
}

}  // namespace wirebird::agent
