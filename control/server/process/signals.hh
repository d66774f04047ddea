#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <optional>
#include <string_view>

namespace wirebird::agent {

/// Receives the signals that operators send. Construct it on the main thread before any other
/// thread starts: it blocks these signals here and so in every thread. Real-time signals stay
/// unblocked, since some ports wake by them.
class signals {
 public:
  signals();
  signals(const signals&) = delete;
  signals& operator=(const signals&) = delete;

  /// Readable when a signal waits; for poll().
  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }
  /// returns: the number of a received signal, or nothing.
  [[nodiscard]] std::optional<int> next() noexcept;

 private:
  owned_descriptor descriptor_;
};

/// The text that Go prints for one of those signals.
[[nodiscard]] std::string_view text_of_signal(int number) noexcept;

}  // namespace wirebird::agent
