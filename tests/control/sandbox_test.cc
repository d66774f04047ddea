#include "control/process/sandbox.hh"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <thread>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::control {
namespace {

/// Ends this process, locked up, with 0 when `holds` does then. In a child: there is no way back.
[[noreturn]] void judge(const std::function<bool()>& holds) {
  const std::string rights = drop_rights();
  const std::string calls = restrict_system_calls();
  std::fputs((rights + calls).c_str(), stderr);
  _exit(calls.empty() && holds() ? 0 : 1);
}

bool is_refused(long result) {
  return result == -1 && errno == EPERM;
}

std::string refusal_of_call(int number) {
  return "wirebird-control: system call " + std::to_string(10000 + number).substr(1) +
         " is not allowed\n";
}

class sandbox : public testing::Test {
 protected:
  void SetUp() override { GTEST_FLAG_SET(death_test_style, "fast"); }
};

TEST_F(sandbox, call_outside_the_list_fails_and_is_logged_once) {
  EXPECT_EXIT(judge([] {
                return is_refused(socket(AF_INET, SOCK_STREAM, 0)) &&
                       is_refused(socket(AF_UNIX, SOCK_STREAM, 0)) && is_refused(kill(getpid(), 0));
              }),
              testing::ExitedWithCode(0),
              "^" + refusal_of_call(SYS_socket) + refusal_of_call(SYS_kill) + "$");
}

TEST_F(sandbox, threads_memory_and_open_descriptors_still_work) {
  EXPECT_EXIT(judge([] {
                bool has_run = false;
                std::thread([&has_run] { has_run = std::string(1 << 20, 'x').size() > 0; }).join();
                return has_run && write(STDERR_FILENO, "!", 1) == 1;
              }),
              testing::ExitedWithCode(0), "^!$");
}

TEST_F(sandbox, abort_ends_the_process) {
  EXPECT_EXIT(judge([]() -> bool { std::abort(); }), testing::KilledBySignal(SIGABRT), "");
}

TEST_F(sandbox, only_a_sanitizer_gets_executable_memory_and_fork) {
  EXPECT_EXIT(judge([] {
                void* const made = mmap(nullptr, 4096, PROT_READ | PROT_WRITE | PROT_EXEC,
                                        MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
                if (is_sanitized) return made != MAP_FAILED;
                return made == MAP_FAILED && errno == EPERM && is_refused(fork());
              }),
              testing::ExitedWithCode(0), "");
}

TEST_F(sandbox, only_a_sanitizer_opens_files_and_an_attempt_is_not_logged) {
  EXPECT_EXIT(judge([] {
                const int file = open("/etc/passwd", O_RDONLY);
                return is_sanitized ? file >= 0 : file == -1 && errno == EACCES;
              }),
              testing::ExitedWithCode(0), "^$");
}

}  // namespace
}  // namespace wirebird::control
