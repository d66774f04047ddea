#pragma once

#include "dataplane/base/time.hh"
#include "protocol/json_writer.hh"

#include <functional>
#include <string_view>

namespace wirebird::broker {

struct client_state;
struct publisher_stall;
struct session_summary;

/// Publishes `$SYS.ACCOUNT.NAME.SLOW_CONSUMER.TOKEN` about a connection, if the server has a system
/// account. `add_details` adds the fields that follow `server` and `client`.
void post_slow_consumer_advisory(
    client_state&, const session_summary&, std::string_view token, std::string_view type,
    instant now, const std::function<void(protocol::json_object_writer&)>& add_details);

void post_stall_advisory(client_state&, const session_summary&, const publisher_stall&,
                         instant now);

}  // namespace wirebird::broker
