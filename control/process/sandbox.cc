#include "control/process/sandbox.hh"

#include "control/process/own_log.hh"
#include "control/process/system_calls.hh"

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>

#include <cap-ng.h>
#include <grp.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/single_threaded.h>
#include <sys/socket.h>
#include <ucontext.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

constexpr unsigned nobody = 65534;

std::string failure(const char* what, int error) {
  return std::string("cannot ") + what + ": " + std::strerror(error);
}

/// Writes one line for each call, once. Async-signal-safe.
void report_call(unsigned number) noexcept {
  constexpr std::size_t calls_max = 1024;
  static std::array<std::atomic<bool>, calls_max> told{};
  if (number >= calls_max || told[number].exchange(true)) return;
  std::array<char, 128> line{"wirebird-control: system call 0000 is not allowed\n"};
  if (own_log::is_json())
    line = {R"({"level":"error","source":"wirebird-control",)"
            R"("msg":"system call 0000 is not allowed"})"
            "\n"};
  std::size_t at = std::string_view(line.data()).find("0000") + 4;
  for (int digit = 0; digit < 4; ++digit, number /= 10)
    line[--at] = static_cast<char>('0' + number % 10);
  // The line is lost if the pipe is full.
  pollfd room{STDERR_FILENO, POLLOUT, 0};
  if (poll(&room, 1, 0) != 1) return;
  if (write(STDERR_FILENO, line.data(), std::strlen(line.data())) < 0) return;
}

/// Handles SIGSYS: the call returns EPERM.
void refuse_call(int, siginfo_t* about, void* context) {
  const int error_before = errno;
  report_call(static_cast<unsigned>(about->si_syscall));
  errno = error_before;
  auto& registers = static_cast<ucontext_t*>(context)->uc_mcontext;
#if defined(__x86_64__)
  registers.gregs[REG_RAX] = -EPERM;
#elif defined(__aarch64__)
  registers.regs[0] = static_cast<std::uint64_t>(-EPERM);
#else
#error "the register for the result of a system call is unknown"
#endif
}

/// Condition: argument `number` of the call is `value`.
constexpr scmp_arg_cmp has_value(unsigned number, std::uint64_t value) noexcept {
  return {number, SCMP_CMP_EQ, value, 0};
}
/// Condition: of the bits in `mask`, the argument has exactly `bits`.
constexpr scmp_arg_cmp has_bits(unsigned number, std::uint64_t mask, std::uint64_t bits) noexcept {
  return {number, SCMP_CMP_MASKED_EQ, mask, bits};
}

class filter {
 public:
  filter() {
    // systemd's SystemCallFilter=@system-service kills a process that calls seccomp(2). At level 1
    // libseccomp neither probes that call nor uses it, and loads the filter with prctl(2). That
    // reaches only the calling thread, and those that it starts later.
    if (is_only_thread_) seccomp_api_set(1);
    rules_.reset(seccomp_init(SCMP_ACT_TRAP));
    if (!rules_) error_ = ENOMEM;
  }

  void allow(std::span<const int> calls) {
    for (const int call : calls) add(SCMP_ACT_ALLOW, call, {});
  }
  void allow(int call, scmp_arg_cmp when) { add(SCMP_ACT_ALLOW, call, std::span(&when, 1)); }
  /// The call fails without a line on stderr.
  void deny(int call, unsigned error) { add(SCMP_ACT_ERRNO(error), call, {}); }
  void deny(int call, unsigned error, scmp_arg_cmp when) {
    add(SCMP_ACT_ERRNO(error), call, std::span(&when, 1));
  }

  /// returns: errno, or 0 when the filter holds for all threads.
  [[nodiscard]] int load() {
    if (error_ == 0 && !is_only_thread_)
      error_ = -seccomp_attr_set(rules_.get(), SCMP_FLTATR_CTL_TSYNC, 1);
    if (error_ == 0) error_ = -seccomp_load(rules_.get());
    return error_;
  }

 private:
  void add(std::uint32_t action, int call, std::span<const scmp_arg_cmp> when) {
    if (error_ != 0) return;
    error_ = -seccomp_rule_add_array(rules_.get(), action, call, static_cast<unsigned>(when.size()),
                                     when.data());
  }

  const bool is_only_thread_ = __libc_single_threaded != 0;
  std::unique_ptr<void, decltype(&seccomp_release)> rules_{nullptr, &seccomp_release};
  int error_ = 0;
};

}  // namespace

std::string drop_rights() {
  std::string incomplete;
  if (geteuid() == 0) {
    // In a user namespace without this user, the process stays root without capabilities.
    if (setgroups(0, nullptr) != 0 || setresgid(nobody, nobody, nobody) != 0 ||
        setresuid(nobody, nobody, nobody) != 0)
      incomplete = failure("become nobody", errno);
  }
  capng_clear(CAPNG_SELECT_ALL);
  if (capng_apply(CAPNG_SELECT_CAPS) != 0 || capng_apply(CAPNG_SELECT_AMBIENT) != 0)
    incomplete = failure("give up capabilities", errno);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) incomplete = failure("set no_new_privs", errno);
  return incomplete;
}

std::string restrict_system_calls(sandbox_kind kind) {
  struct sigaction action {};
  action.sa_sigaction = refuse_call;
  action.sa_flags = SA_SIGINFO | SA_NODEFER;
  if (sigaction(SIGSYS, &action, nullptr) != 0) return failure("handle SIGSYS", errno);

  filter rules;
  rules.allow(system_calls::memory);
  rules.allow(system_calls::threads);
  rules.allow(system_calls::loop);
  rules.allow(system_calls::given_sockets);
  rules.allow(system_calls::open_files);
  rules.allow(system_calls::faults);
  if (kind == sandbox_kind::services) {
    rules.allow(system_calls::gateway);
    rules.allow(SCMP_SYS(socket), has_value(0, AF_INET));
    rules.allow(SCMP_SYS(socket), has_value(0, AF_INET6));
  }
  if (is_sanitized) {
    rules.allow(system_calls::sanitizers);
    // A report tries to start the symbolizer, and then shows addresses instead of names.
    rules.deny(SCMP_SYS(dup3), EPERM);
    rules.deny(SCMP_SYS(execve), EPERM);
  } else {
    // No memory may become executable.
    rules.allow(SCMP_SYS(mmap), has_bits(2, PROT_EXEC, 0));
    rules.allow(SCMP_SYS(mprotect), has_bits(2, PROT_EXEC, 0));
    // A thread, never a process.
    rules.allow(SCMP_SYS(clone), has_bits(0, CLONE_THREAD, CLONE_THREAD));
    // Since glibc 2.41, fork() blocks all signals, and a blocked SIGSYS would kill the process.
    rules.deny(SCMP_SYS(clone), EPERM, has_bits(0, CLONE_THREAD, 0));
    // The C library reads overcommit_memory when it returns memory.
    rules.deny(SCMP_SYS(openat), EACCES);
  }
  // To make a given socket non-blocking.
  rules.allow(SCMP_SYS(ioctl), has_value(1, FIONBIO));
  rules.allow(SCMP_SYS(tgkill), has_value(0, static_cast<std::uint64_t>(getpid())));
  // A filter cannot check the flags of clone3(), so the C library has to use clone().
  rules.deny(SCMP_SYS(clone3), ENOSYS);
  const int error = rules.load();
  return error == 0 ? "" : failure("restrict system calls", error);
}

}  // namespace wirebird::control
