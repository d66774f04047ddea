#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/base/time.hh"
#include "dataplane/engine/deleted_subjects.hh"

#include <functional>
#include <map>
#include <string>

namespace wirebird::engine {

/// An API call in progress whose response may have to wait for the link of its account.
struct tracked_call {
  accounts::account_id account = 0;
  bool may_end_interest = false;
  bool describes_consumer = false;
  bool precedes_withdrawal = false;      ///< of that consumer's inbox, which is deferred
  bool may_begin_deliveries = false;     ///< it creates a consumer, and is not for MQTT
  deleted_subjects::open_call change{};  ///< set if the call deletes streams
  instant expires;
};

/// The key is the reply subject. A call leaves this map when the engine has answered it.
using tracked_calls = std::map<std::string, tracked_call, std::less<>>;

}  // namespace wirebird::engine
