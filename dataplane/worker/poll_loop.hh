#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/worker/worker.hh"

namespace wirebird::worker {

/// One iteration of a worker: the path of packets from top to bottom, each step bounded. `now` is
/// the only time that the code below sees, so a simulation can call this like the real thread.
/// returns: whether there was work or some is left; if not, the worker may sleep until
/// next_deadline().
bool iterate(worker&, instant now);

/// Adds an iteration that had work to the worker's statistics, and reports its load and its links.
void measure_iteration(worker&, instant begin, instant end);

/// The earliest time at which an iteration without new input has work.
[[nodiscard]] instant next_deadline(const worker&) noexcept;

}  // namespace wirebird::worker
