// An acceptance test for the path to a server: its NIC, driver and offloads, and the network.
#include "dataplane/base/random.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/verify/sizes.hh"
#include "perf/load/verify/sweep.hh"
#include "protocol/server_info.hh"

#include <algorithm>
#include <array>
#include <utility>

#include <sys/utsname.h>

namespace wirebird::load {

namespace {

/// Adds what a bug report should say about both ends. returns: the largest payload to send.
std::size_t describe_ends(const options& settings, report& out) {
  connection first(settings.server().host, settings.server().port);
  first.set_up("", settings.login);
  const protocol::server_info& info = the_wire().first_info();
  out.add("server_commit", excerpt_of(info.git_commit));
  if (utsname system{}; uname(&system) == 0)
    out.add("client_system", std::string(system.sysname) + " " + system.release);
  if (info.max_payload <= 0) return settings.size_max;
  return std::min(settings.size_max, static_cast<std::size_t>(info.max_payload));
}

std::vector<std::size_t> shuffled(std::vector<std::size_t> sizes) {
  random dice(1);
  for (std::size_t i = 1; i < sizes.size(); ++i) std::swap(sizes[i], sizes[dice.below(i + 1)]);
  return sizes;
}

/// A new send ring has "done" marks throughout, which can mislead a driver until the ring has been
/// used once. The ascending sizes would spend that time on packets of one buffer, so these sizes
/// come first. Most have a few segments, and some exceed a jumbo frame.
/// returns: nothing if `size_max` excludes the usual ones.
std::vector<std::size_t> mixed_sizes(std::size_t size_max) {
  constexpr std::size_t count = 512, least = 1500, usual_max = 4600, rare_max = 20'000;
  if (size_max < usual_max) return {};
  random dice(1);
  std::vector<std::size_t> sizes(count);
  for (std::size_t& size : sizes) {
    const std::size_t most = dice.chance(1, 4) ? std::min(rare_max, size_max) : usual_max;
    size = least + dice.below(most - least);
  }
  return sizes;
}

void run_phase(const options& settings, const sweep_shape& shape,
               const std::vector<std::size_t>& sizes, std::uint64_t seed, report& out) {
  const std::string name(shape.name);
  try {
    sweep phase(settings, shape, sizes, seed);
    const nanoseconds begin = now_ns();
    const bool has_passed = phase.run();
    out.add(name, has_passed ? "pass" : "fail");
    out.add(name + "_delivered", phase.delivered());
    out.add(name + "_checked_bytes", phase.checked_bytes());
    out.add(name + "_seconds", seconds_of(now_ns() - begin));
    if (!has_passed) out.fault(name + ": " + phase.fault());
  } catch (const start_error& error) {
    // The server has accepted a connection before, so this is a finding.
    out.add(name, "fail");
    out.fault(name + ": " + excerpt_of(error.what(), 200));
  }
}

}  // namespace

void run_verify(const options& settings, report& out) {
  allow_connections(std::max(settings.connections, settings.subscribers + 1));
  const std::vector<std::size_t> ascending =
      boundary_sizes(settings.subject.size() + sweep::subject_suffix_bytes, settings.mtu,
                     describe_ends(settings, out));
  const std::vector<std::size_t> any_order = shuffled(ascending);
  // Bytes that an earlier run has left in a buffer must not pass for the right ones.
  std::uint64_t seed = random(static_cast<std::uint64_t>(now_ns())).below(1'000'000);
  out.add("seed", seed);
  out.add("sizes", std::uint64_t{ascending.size()});
  out.add("largest_size_bytes", std::uint64_t{ascending.back()});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("connections", std::uint64_t{settings.connections});

  const nanoseconds begin = now_ns();
  constexpr std::size_t window = 2 * 1024 * 1024;
  const std::array<sweep_shape, 4> shapes{{{"single", 1, 1, 0},
                                           {"burst", 1, 1, window},
                                           {"fanout", 1, settings.subscribers, window},
                                           {"parallel", settings.connections / 2, 1, 4 * window}}};
  if (const std::vector<std::size_t> mixed = mixed_sizes(ascending.back()); !mixed.empty())
    run_phase(settings, {"mixed", 1, 1, 0}, mixed, seed + shapes.size(), out);
  for (const sweep_shape& shape : shapes)
    run_phase(settings, shape, shape.window_bytes == 0 ? ascending : any_order, seed++, out);
  out.add("measured_seconds", seconds_of(now_ns() - begin));
  out.add("result", out.failed() ? "fail" : "pass");
}

}  // namespace wirebird::load
