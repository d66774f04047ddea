#pragma once

#include "control/daemon/system/engine_reports.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::control {

/// Names events in the form of nats-server: 22 letters and digits, no two alike. On the loop.
class event_ids {
 public:
  event_ids();
  [[nodiscard]] std::string next();

 private:
  std::string front_;  ///< different in every process
  std::uint64_t count_ = 0;
};

/// What this server's messages say besides what a snapshot knows.
struct message_context {
  std::atomic<std::uint64_t> number;        ///< of the last message; any thread
  std::atomic<std::size_t> active_servers;  ///< in the cluster, this one included; any thread
  event_ids ids{};
  engine_reports engine{};  ///< on the loop
};

}  // namespace wirebird::control
