#include "control/keeper/commit/call_filter.hh"

#include "control/keeper/server_channel.hh"
#include "dataplane/sockets/listening/descriptor_message.hh"

#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

#if defined(__aarch64__)
constexpr std::uint32_t own_architecture = AUDIT_ARCH_AARCH64;
#else
constexpr std::uint32_t own_architecture = AUDIT_ARCH_X86_64;
#endif

/// The libseccomp of Debian 12 cannot set SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV. Go uses only
/// these calls to rename, remove and truncate.
constexpr std::array<sock_filter, 9> filter_code{{
    {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, arch)},
    {BPF_JMP | BPF_JEQ | BPF_K, 0, 5, own_architecture},
    {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
    {BPF_JMP | BPF_JEQ | BPF_K, 4, 0, SYS_renameat},
    {BPF_JMP | BPF_JEQ | BPF_K, 3, 0, SYS_renameat2},
    {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, SYS_unlinkat},
    {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_ftruncate},
    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF},
}};

/// Without SPEC_ALLOW, older kernels would slow the engine down with a speculation barrier.
int load_call_filter(unsigned long more_flags) noexcept {
  const sock_fprog program{filter_code.size(), const_cast<sock_filter*>(filter_code.data())};
  return static_cast<int>(syscall(
      SYS_seccomp, SECCOMP_SET_MODE_FILTER,
      SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW | more_flags, &program));
}

/// returns: an empty text if it cannot be read.
std::string path_of_descriptor(pid_t thread, std::uint64_t argument) {
  std::error_code ignored;
  return std::filesystem::read_symlink(
      "/proc/" + std::to_string(thread) + "/fd/" + std::to_string(static_cast<int>(argument)),
      ignored);
}

/// `first`: the position of a directory's descriptor among the arguments, which a name follows.
/// returns: an empty text if it cannot be read.
std::string path_in_arguments(const seccomp_notif& call, std::size_t first) {
  const auto thread = static_cast<pid_t>(call.pid);
  std::array<char, PATH_MAX + 1> name{};
  const iovec own{name.data(), PATH_MAX};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the address is in the other process.
  const iovec theirs{reinterpret_cast<void*>(call.data.args[first + 1]), PATH_MAX};
  if (process_vm_readv(thread, &own, 1, &theirs, 1, 0) <= 0) return {};
  if (name.front() == '/' || static_cast<int>(call.data.args[first]) == AT_FDCWD)
    return name.data();
  const std::string directory = path_of_descriptor(thread, call.data.args[first]);
  return directory.empty() ? directory : directory + '/' + name.data();
}

void answer_call(int listener, std::uint64_t id, std::uint32_t flags) noexcept {
  seccomp_notif_resp answer{.id = id, .val = 0, .error = 0, .flags = flags};
  ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

}  // namespace

// Go sends its threads signals all the time. Before Linux 5.19 each one restarts a stopped call.
bool install_call_filter(int socket) noexcept {
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  owned_descriptor listener(load_call_filter(SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV));
  if (!listener && errno == EINVAL) listener.reset(load_call_filter(0));
  if (!listener) return false;
  // Without a listener, the filtered calls would fail.
  if (!sockets::send_descriptors(socket, "L", std::array{listener.get()})) _exit(1);
  return true;
}

owned_descriptor receive_call_listener(int socket) noexcept {
  char byte = 0;
  owned_descriptor listener;
  static_cast<void>(receive_with_descriptor(socket, {&byte, 1}, 0, listener));
  return listener;
}

bool can_filter_calls() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return false;
  const owned_descriptor ours(ends[0]);
  owned_descriptor theirs(ends[1]);
  const pid_t child = fork();
  if (child == 0) {
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);  // a kill must leave no core dump
    _exit(install_call_filter(theirs.get()) && ftruncate(-1, 0) < 0 && errno == EBADF ? 0 : 1);
  }
  theirs.reset();
  if (const owned_descriptor listener = receive_call_listener(ours.get())) {
    std::array<pollfd, 2> waited{{{listener.get(), POLLIN, 0}, {ours.get(), POLLIN, 0}}};
    poll(waited.data(), waited.size(), -1);
    if ((waited[0].revents & POLLIN) != 0)
      if (const auto call = receive_call(listener.get())) continue_call(listener.get(), call->id);
  }
  int status = 0;
  return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

std::optional<stopped_call> receive_call(int listener) {
  seccomp_notif call{};
  if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) return std::nullopt;
  using enum stopped_call::operation;
  stopped_call stopped;
  stopped.id = call.id;
  stopped.what = call.data.nr == SYS_ftruncate  ? truncate
                 : call.data.nr == SYS_unlinkat ? unlink
                                                : rename;
  stopped.path = stopped.what == truncate
                     ? path_of_descriptor(static_cast<pid_t>(call.pid), call.data.args[0])
                     : path_in_arguments(call, 0);
  if (stopped.what == rename) stopped.new_path = path_in_arguments(call, 2);
  stopped.is_readable =
      !stopped.path.empty() && (stopped.what != rename || !stopped.new_path.empty());
  return stopped;
}

void continue_call(int listener, std::uint64_t id) noexcept {
  answer_call(listener, id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
}

void skip_call(int listener, std::uint64_t id) noexcept {
  answer_call(listener, id, 0);
}

}  // namespace wirebird::agent
