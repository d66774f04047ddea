#pragma once

#include "dataplane/base/result.hh"

namespace wirebird::agent {

/// Limits the other threads to the capabilities of the calling one, and sets their no_new_privs.
/// DPDK and its drivers start threads while the process is still privileged, and a thread can only
/// change itself, so each gets a SIGURG. One that blocks this signal is left as it is.
result<> restrict_other_threads();

}  // namespace wirebird::agent
