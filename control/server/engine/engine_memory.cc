#include "control/server/engine/engine_memory.hh"

#include "control/server/placement/free_memory.hh"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <string>
#include <string_view>
#include <system_error>

#include <sys/sysinfo.h>

namespace wirebird::agent {

namespace {

constexpr const char* heap_limit_variable = "GOMEMLIMIT";

/// Reads a size as Go does. returns: INT64_MAX for `off` and for malformed text.
std::int64_t go_heap_limit(std::string_view text) noexcept {
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error != std::errc{} || count < 0) return INT64_MAX;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  unsigned shift = 0;
  for (const std::string_view unit : {"B", "KiB", "MiB", "GiB", "TiB"}) {
    if (text.empty() || text == unit) return std::min(count, INT64_MAX >> shift) << shift;
    shift += 10;
  }
  return INT64_MAX;
}

}  // namespace

/// Our own output can take another quarter of the container. An operator who sets memory_limit or
/// GOMEMLIMIT has divided the memory already.
void limit_engine_heap(const config::options& options) {
  constexpr std::uint64_t small_container_max = std::uint64_t{1} << 30U;
  const free_memory found = read_free_memory();
  if (options.memory_limit == 0 && found.bytes <= small_container_max &&
      found.bound_by.contains("cgroup"))
    setenv(heap_limit_variable, std::to_string(found.bytes / 2).c_str(), 0);
}

/// The garbage collector lets the heap grow to twice its content, and Wirebird needs the rest.
std::int64_t container_memory_store() {
  const char* const heap_limit = std::getenv(heap_limit_variable);
  if (heap_limit != nullptr && go_heap_limit(heap_limit) != INT64_MAX) return 0;
  const auto quarter = static_cast<std::int64_t>(cgroup_memory_limit().value_or(0) / 4);
  return quarter < machine_memory_store() / 3 ? quarter : 0;  // otherwise the machine is smaller
}

std::int64_t machine_memory_store() noexcept {
  struct sysinfo machine {};
  if (sysinfo(&machine) != 0) return 0;
  return static_cast<std::int64_t>(machine.totalram) * machine.mem_unit / 4 * 3;
}

std::int64_t inherited_memory_store() noexcept {
  const char* const limit = std::getenv(heap_limit_variable);
  return std::min(machine_memory_store(), go_heap_limit(limit == nullptr ? "" : limit) / 4 * 3);
}

}  // namespace wirebird::agent
