#pragma once

#include "control/os/event_loop.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <deque>
#include <string_view>

namespace wirebird::agent {

/// Receives the signals that operators send. Construct it on the main thread before any other
/// thread starts: it blocks these signals here and so in every thread. Real-time signals stay
/// unblocked, since some ports wake by them.
class signals {
 public:
  explicit signals(event_loop&);

  std::deque<int> received;  ///< their numbers; the owner removes those that it has handled
  bool is_probed = false;    ///< by `wirebird status`, which must not interrupt the start

 private:
  void receive();

  owned_descriptor descriptor_;
  descriptor_watch watch_;
};

/// The text that Go prints for one of those signals.
[[nodiscard]] std::string_view text_of_signal(int number) noexcept;

}  // namespace wirebird::agent
