#pragma once

#include "control/common/query.hh"
#include "control/daemon/monitor/streams/sample.hh"

#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::control::streams {

/// The parameters of /streamz. An empty name selects all.
struct selection {
  /// throws: bad_query.
  explicit selection(const query&);

  std::string account;
  std::string stream;
  std::string consumer;
  std::size_t limit;    ///< of each list
  bool is_whole;        ///< no limit applies, because a list_query follows
  bool omits_internal;  ///< the streams of MQTT and their consumers are left out
};

/// `is_stale`: the server has stopped answering since the sample.
[[nodiscard]] std::string render_streamz(const sample&, const selection&,
                                         const std::string& server_id, std::int64_t now_ns,
                                         bool is_stale);

}  // namespace wirebird::control::streams
