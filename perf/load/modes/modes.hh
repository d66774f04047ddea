// What wirebird-bench can do. Each runs to its end on the calling thread, adds what it found to the
// report, and throws start_error when it cannot begin.
#pragma once

#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"

namespace wirebird::load {

void run_throughput(const options& settings, report& out);   // throughput and fanout
void run_mixed(const options& settings, report& out);        // ticks, jobs and replies
void run_arrivals(const options& settings, report& out);     // fanout with times_arrivals
void run_jetstream(const options& settings, report& out);    // stream, consume, kv and object
void run_subscribers(const options& settings, report& out);  // --only subscribers
void run_quiet(const options& settings, report& out);
void run_verify(const options& settings, report& out);
void run_request(const options& settings, report& out);
void run_latency(const options& settings, report& out);
void run_idle(const options& settings, report& out);
void run_jitter(const options& settings, report& out);

}  // namespace wirebird::load
