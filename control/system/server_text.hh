#pragma once

#include "control/common/json_text.hh"
#include "control/plane/snapshot.hh"

#include <cstdint>
#include <string>

namespace wirebird::control {

/// Adds the object `server`, which begins every answer and event of a server. `number`: greater
/// than that of the last message.
void add_server(json_text&, const snapshot&, std::uint64_t number);

/// returns: the last message of a server. `number`: as for add_server().
[[nodiscard]] std::string shutdown_message(const snapshot&, std::uint64_t number);

/// `statsz`: the figures that a server publishes every 30 s. `servers`: those of the cluster that
/// are active, this one included. returns: a whole message. requires: the snapshot has open
/// connections.
[[nodiscard]] std::string statsz_message(const snapshot&, std::uint64_t number,
                                         std::size_t servers);

}  // namespace wirebird::control
