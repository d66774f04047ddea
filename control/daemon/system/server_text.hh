#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/engine_query.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control {

/// A nats-server takes a broker with a clustered engine for one more server. It resizes its meta
/// group to the servers with JetStream as soon as it knows any without. So the broker claims
/// JetStream, unless the cluster has a server without storage, in which case the claim would add a
/// member. It withdraws the claim only when all expected nodes are up, because a nats-server would
/// otherwise reduce its quorum too early. Only a requester gets the engine's statistics.
enum class audience : std::uint8_t { servers, servers_with_and_without_storage, requester };

/// Whether so many nodes are all that a new JetStream cluster waits for.
[[nodiscard]] bool are_all_expected_nodes(const snapshot&, std::size_t nodes);

/// Adds the object `server`, which begins every answer and event of a server. `number`: greater
/// than that of the last message.
void add_server(json_text&, const snapshot&, std::uint64_t number, audience = audience::servers);

/// returns: the bare `server` object, which is the body of the SHUTDOWN and LAMEDUCK events.
[[nodiscard]] std::string server_message(const snapshot&, std::uint64_t number,
                                         audience = audience::servers);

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

}  // namespace wirebird::control
