#pragma once

#include "control/config/options.hh"

#include <cstdint>

/// How much memory the storage engine uses if the options do not say so.
namespace wirebird::agent {

/// Sets the variable GOMEMLIMIT for the engine in a small container. Its garbage collector does not
/// know the container's limit, and lets the heap grow to about 400 MiB for a few stuck readers.
/// requires: the process has one thread.
void limit_engine_heap(const config::options&);

/// The default `max_memory_store` under the limit of a cgroup, which nats-server ignores. returns:
/// 0 without a limit, or if the operator has set GOMEMLIMIT. requires: limit_engine_heap() has not
/// run.
[[nodiscard]] std::int64_t container_memory_store();

/// The `max_memory_store` that nats-server chooses on this machine without GOMEMLIMIT; 0 if
/// unknown.
[[nodiscard]] std::int64_t machine_memory_store() noexcept;

/// The same with the GOMEMLIMIT of this process, which nats-server heeds from 2.10.14 on.
[[nodiscard]] std::int64_t inherited_memory_store() noexcept;

}  // namespace wirebird::agent
