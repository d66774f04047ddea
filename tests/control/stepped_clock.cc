// For LD_PRELOAD: shifts CLOCK_REALTIME by the seconds in the file that STEPPED_CLOCK names, which
// the test may change while the server runs.
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

using shift = std::atomic<std::int64_t>;

const shift* map_shift() {
  const char* const path = std::getenv("STEPPED_CLOCK");
  const int file = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return nullptr;
  const void* const memory = mmap(nullptr, sizeof(shift), PROT_READ, MAP_SHARED, file, 0);
  close(file);
  return memory != MAP_FAILED ? static_cast<const shift*>(memory) : nullptr;
}

// The file is opened when the library loads, because a sandbox may forbid that later.
const shift* const shift_seconds = map_shift();

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t id, timespec* out) noexcept {
  static const auto real =
      reinterpret_cast<int (*)(clockid_t, timespec*)>(dlsym(RTLD_NEXT, "clock_gettime"));
  const int result = real(id, out);
  if (id == CLOCK_REALTIME && shift_seconds != nullptr) out->tv_sec += *shift_seconds;
  return result;
}
