#pragma once

#include "client/include/wirebird.h"
#include "protocol/client_protocol.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::client {

/// How a call has ended, as wirebird_outcome describes it. One object serves all calls in turn, so
/// that its text needs no new memory.
struct outcome {
  std::uint64_t tag = 0;
  wirebird_status status = WIREBIRD_OK;
  int error_code = 0;
  /// JetStream is at fault, and not the request, so a repetition may succeed.
  bool is_temporary = false;
  bool is_duplicate = false;
  std::uint64_t sequence = 0;
  std::string reason{};
  protocol::message_view message{};  ///< the reply, if there is one

  /// Makes it a success.
  void reset(std::uint64_t of_tag, const protocol::message_view& reply) noexcept {
    tag = of_tag;
    status = WIREBIRD_OK;
    error_code = 0;
    is_temporary = is_duplicate = false;
    sequence = 0;
    reason.clear();
    message = reply;
  }
  void fail(wirebird_status how, std::string_view why, int code = 0) {
    status = how;
    error_code = code;
    reason = why;
  }
};

}  // namespace wirebird::client
