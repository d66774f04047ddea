// How a JetStream run ends early. A start_error is an obstacle: before the load it gives the exit
// code 2, and afterwards it counts as a fault.
#pragma once

#include "perf/load/quantity.hh"

#include <cstdint>
#include <stdexcept>
#include <string>

namespace wirebird::load {

/// The server has broken a promise or a connection, or the user has interrupted the run.
struct run_fault : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Calls had no response, or no responder. The state of the stream may explain that.
struct silent_stream : run_fault {
  using run_fault::run_fault;
};

/// The check of the messages has failed. The run's fault_counts say how.
struct wrong_messages : run_fault {
  wrong_messages() : run_fault("the verification has failed") {}
};

/// The server has refused a publish, and keeps the connection open.
struct permission_error : start_error {
  using start_error::start_error;
};

/// The API knows the stream, but its own subjects get no response.
struct unreachable_stream : start_error {
  using start_error::start_error;
};

/// The JetStream API has answered with an error.
struct api_error : start_error {
  api_error(std::int64_t error_code, const std::string& text)
      : start_error(text), code(error_code) {}

  std::int64_t code;
};

/// The values of `err_code` that a run reacts to.
namespace api_code {
inline constexpr std::int64_t account_resources = 10002;
inline constexpr std::int64_t no_peers = 10005;
inline constexpr std::int64_t unavailable = 10008;
inline constexpr std::int64_t consumer_not_found = 10014;
inline constexpr std::int64_t server_resources = 10023;
inline constexpr std::int64_t consumer_limit = 10026;
inline constexpr std::int64_t stream_limit = 10027;
inline constexpr std::int64_t memory_resources = 10028;
inline constexpr std::int64_t account_without_jetstream = 10039;
inline constexpr std::int64_t storage_resources = 10047;
inline constexpr std::int64_t stream_not_found = 10059;
inline constexpr std::int64_t subject_overlap = 10065;
inline constexpr std::int64_t not_clustered = 10074;
inline constexpr std::int64_t not_enabled = 10076;
inline constexpr std::int64_t store_failed = 10077;
inline constexpr std::int64_t no_tier = 10120;
inline constexpr std::int64_t ack_pending_limit = 10121;
inline constexpr std::int64_t stream_bytes_limit = 10122;
}  // namespace api_code

}  // namespace wirebird::load
