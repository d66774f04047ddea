#pragma once

#include "dataplane/stream/connection.hh"
#include "dataplane/tcp/state.hh"

#include <optional>

namespace wirebird::tcp {

/// What a stack knows of one 4-tuple at one moment (RFC 9293 3.9.1.5, STATUS).
struct flow_status {
  state is = state::closed;
  /// Nothing for an entry of the SYN queue or of the TIME_WAIT table.
  std::optional<stream::path_facts> path = {};
};

}  // namespace wirebird::tcp
