// GCC calls this function when an exception leaves a noexcept function. It belongs to the part of
// libstdc++ that the library shares with the application, but Debian 12's release does not export
// it. The library therefore has this private definition.

#include <exception>

#include <cxxabi.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the C++ ABI prescribes the name
extern "C" [[noreturn]] void __cxa_call_terminate(void* exception) noexcept {
  // The terminate handler can then name the exception.
  if (exception != nullptr) abi::__cxa_begin_catch(exception);
  std::terminate();
}
