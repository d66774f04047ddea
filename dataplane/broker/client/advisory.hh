#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "dataplane/broker/tenants/local_accounts.hh"
#include "dataplane/broker/types/events.hh"
#include "protocol/json_writer.hh"
#include "protocol/server_info.hh"

#include <functional>
#include <string_view>

namespace wirebird::broker {

/// Publishes `$SYS.ACCOUNT.NAME.SLOW_CONSUMER.TOKEN` about a connection, if the server has a system
/// account.
struct slow_consumer_advisories {
  /// `add_details` adds the fields that follow `server` and `client`.
  void post(const session_summary&, std::string_view token, std::string_view type, instant now,
            const std::function<void(protocol::json_object_writer&)>& add_details) const;
  void post_stall(const session_summary&, const publisher_stall&, instant now) const;

  const options& rules;
  const protocol::server_info* const& identity;
  const server_names& names;
  local_accounts& tenants;
  random& choices;
  own_messages& own;
  const bool& is_shut_down;
};

}  // namespace wirebird::broker
