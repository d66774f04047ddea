#pragma once

namespace wirebird::agent {

/// Repairs state that the parent process may have left and that would break a server. It runs
/// before any other thread exists, and allocates no memory. It applies to this process and its
/// children:
///
/// - No signal is blocked, and SIGCHLD is not ignored: otherwise the kernel would hide how
///   wirebird-control ended.
/// - Soft limits on the size of files and the number of threads are raised to the hard ones.
///   SIGXFSZ is ignored, so a file that grows too large is an error of write(2) and does not end
///   the server.
/// - We can read and write the files that we create, and others cannot write them.
/// - The stacks of threads have enough room, whatever `ulimit -s` says.
///
/// State that an operator may have set on purpose stays: CPUs, priority, working directory, the
/// rest of the umask, hard limits. Signals that are ignored, as under nohup, are handled all the
/// same.
void settle_inherited_state() noexcept;

}  // namespace wirebird::agent
