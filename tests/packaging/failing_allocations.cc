// An application whose operator new fails at each allocation of a connect in turn. Its own C++
// runtime throws each exception, and libwirebird catches it.
//
//   failing_allocations URL

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <new>

#include <wirebird.h>

namespace {

long allocations_until_failure = -1;
long failures = 0;

}  // namespace

void* operator new(std::size_t size) {
  if (allocations_until_failure-- == 0) {
    ++failures;
    throw std::bad_alloc();
  }
  return std::malloc(size == 0 ? 1 : size);
}

void operator delete(void* block) noexcept {
  std::free(block);
}

void operator delete(void* block, std::size_t) noexcept {
  std::free(block);
}

int main(int, char** arguments) {
  for (long allowed = 0; allowed == failures; ++allowed) {
    wirebird_client* const client = wirebird_new();
    allocations_until_failure = allowed;
    const wirebird_status status = wirebird_connect(client, arguments[1]);
    allocations_until_failure = -1;
    wirebird_free(client);
    if (allowed == failures && status != WIREBIRD_OK) return 1;
  }
  // With two copies of the exception handling, the application would count each one as uncaught.
  std::printf("%ld thrown, %d uncaught\n", failures, std::uncaught_exceptions());
}
