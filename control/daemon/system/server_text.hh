#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/engine_query.hh"
#include "control/daemon/plane/snapshot.hh"
#include "control/daemon/system/engine_reports.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control {

/// The receivers of a STATSZ message: all servers, for which it is an event, or one requester.
enum class audience : std::uint8_t { servers, requester };

/// Adds the object `server`, which begins every answer and event of a server. `number`: greater
/// than that of the last message.
void add_server(json_text&, const snapshot&, std::uint64_t number);

/// returns: the bare `server` object, which is the body of the SHUTDOWN and LAMEDUCK events.
[[nodiscard]] std::string server_message(const snapshot&, std::uint64_t number);

struct request_error {
  int code = 0;  ///< 400: the request is malformed; 500: it has failed
  std::string description;
};

/// returns: the answer to a request. `data`: JSON; empty: the answer has none.
[[nodiscard]] std::string envelope(const snapshot&, std::uint64_t number, std::string_view data,
                                   const std::optional<request_error>& = {});

/// `statsz`: the figures that a server publishes every 30 s. `servers`: those of the cluster that
/// are active, this one included. returns: a whole message. requires: the snapshot has the
/// statistics of accounts.
[[nodiscard]] std::string statsz_message(const snapshot&, std::uint64_t number, std::size_t servers,
                                         audience, const engine_query& varz);

/// returns: the STATSZ event of a server with a clustered storage engine. It is empty if it would
/// make other servers forget what they know of a running engine. requires: as statsz_message().
[[nodiscard]] std::string node_event(const snapshot&, std::uint64_t number, std::size_t servers,
                                     const engine_reports&);

/// Stands for the engine's ID in the SHUTDOWN event about it. The broker keeps events whose ID
/// begins with that of this server from the engine.
[[nodiscard]] std::string engine_alias(const snapshot&);
/// returns: the body of that event, after which other servers take the engine for offline.
[[nodiscard]] std::string engine_end_event(const snapshot&);

}  // namespace wirebird::control
