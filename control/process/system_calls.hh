#pragma once

#include <array>

#include <seccomp.h>

/// The system calls that wirebird-control may make once it serves pages, one list for each purpose.
/// A new purpose needs a new list here and a line in sandbox.cc.
namespace wirebird::control::system_calls {

/// Memory; sandbox.cc allows mmap and mprotect for memory that is not executable.
inline constexpr std::array memory{SCMP_SYS(brk), SCMP_SYS(madvise), SCMP_SYS(mremap),
                                   SCMP_SYS(munmap)};

/// Threads of the arena: start, sleep, end.
inline constexpr std::array threads{
    SCMP_SYS(futex),       SCMP_SYS(rseq),   SCMP_SYS(set_robust_list), SCMP_SYS(sched_getaffinity),
    SCMP_SYS(sched_yield), SCMP_SYS(gettid), SCMP_SYS(getpid),          SCMP_SYS(exit),
    SCMP_SYS(exit_group)};

/// The event loop and the clock.
inline constexpr std::array loop{SCMP_SYS(epoll_ctl),     SCMP_SYS(epoll_wait),
                                 SCMP_SYS(epoll_pwait),   SCMP_SYS(timerfd_settime),
                                 SCMP_SYS(clock_gettime), SCMP_SYS(clock_nanosleep),
                                 SCMP_SYS(nanosleep),     SCMP_SYS(poll),
                                 SCMP_SYS(ppoll),         SCMP_SYS(restart_syscall)};

/// The link to wirebird and HTTP, on sockets that wirebird passed.
inline constexpr std::array given_sockets{
    SCMP_SYS(accept),     SCMP_SYS(accept4),    SCMP_SYS(close),       SCMP_SYS(fcntl),
    SCMP_SYS(getsockopt), SCMP_SYS(setsockopt), SCMP_SYS(getpeername), SCMP_SYS(getsockname),
    SCMP_SYS(read),       SCMP_SYS(readv),      SCMP_SYS(recvfrom),    SCMP_SYS(recvmsg),
    SCMP_SYS(sendmsg),    SCMP_SYS(sendto),     SCMP_SYS(shutdown),    SCMP_SYS(write),
    SCMP_SYS(writev)};

/// Only the services process: connections to plain HTTP services, and random names of requests.
/// sandbox.cc allows socket for IPv4 and IPv6.
inline constexpr std::array gateway{SCMP_SYS(connect), SCMP_SYS(getrandom)};

/// Figures from /proc, from files that are already open.
inline constexpr std::array open_files{SCMP_SYS(pread64), SCMP_SYS(fstat), SCMP_SYS(newfstatat)};

/// abort() and core dumps.
inline constexpr std::array faults{SCMP_SYS(rt_sigaction), SCMP_SYS(rt_sigprocmask),
                                   SCMP_SYS(rt_sigreturn), SCMP_SYS(sigaltstack)};

/// What a sanitizer needs for its report.
inline constexpr std::array sanitizers{
    SCMP_SYS(openat),   SCMP_SYS(open),       SCMP_SYS(readlink),  SCMP_SYS(readlinkat),
    SCMP_SYS(stat),     SCMP_SYS(lseek),      SCMP_SYS(getcwd),    SCMP_SYS(uname),
    SCMP_SYS(prctl),    SCMP_SYS(getrlimit),  SCMP_SYS(prlimit64), SCMP_SYS(mprotect),
    SCMP_SYS(mmap),     SCMP_SYS(getdents64), SCMP_SYS(access),    SCMP_SYS(clone),
    SCMP_SYS(wait4),    SCMP_SYS(ptrace),     SCMP_SYS(getppid),   SCMP_SYS(ioctl),
    SCMP_SYS(dup),      SCMP_SYS(dup2),       SCMP_SYS(pipe),      SCMP_SYS(pipe2),
    SCMP_SYS(getrusage)};

}  // namespace wirebird::control::system_calls
