#pragma once

#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

namespace wirebird::control {

/// The two members with which most pages begin.
inline void add_page_head(json_text& out, const snapshot& from) {
  out.add("server_id", from.server.server_id);
  out.add("now", go_time(from.now_ns));
}

}  // namespace wirebird::control
