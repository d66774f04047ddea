// For LD_PRELOAD: slows CLOCK_MONOTONIC down, so that a test can emulate a path of microseconds on
// a loaded machine. SLOW_CLOCK names a file with the members of `settings`, which the test may
// change while the server runs.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

struct settings {
  std::int64_t divisor;
  std::atomic<std::int64_t> offset_ns;
  std::atomic<std::int64_t> full_speed_from_ns;  ///< a reading of the real clock
};

const settings* map_settings() {
  const char* const path = std::getenv("SLOW_CLOCK");
  const int file = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return nullptr;
  const void* const memory = mmap(nullptr, sizeof(settings), PROT_READ, MAP_SHARED, file, 0);
  close(file);
  return memory != MAP_FAILED ? static_cast<const settings*>(memory) : nullptr;
}

// The file is opened when the library loads, because a sandbox may forbid that later.
const settings* const shared_settings = map_settings();

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t id, timespec* out) noexcept {
  constexpr std::int64_t second = 1'000'000'000;
  static const auto real =
      reinterpret_cast<int (*)(clockid_t, timespec*)>(dlsym(RTLD_NEXT, "clock_gettime"));
  const int result = real(id, out);
  if (id != CLOCK_MONOTONIC || shared_settings == nullptr) return result;
  const std::int64_t now = out->tv_sec * second + out->tv_nsec;
  const std::int64_t slow = now / shared_settings->divisor + shared_settings->offset_ns +
                            std::max<std::int64_t>(now - shared_settings->full_speed_from_ns, 0);
  *out = {slow / second, slow % second};
  return result;
}
