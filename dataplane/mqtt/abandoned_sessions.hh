#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <functional>
#include <string_view>

namespace wirebird::mqtt {

/// Deletes the clean sessions that earlier processes of this server have left in the account, with
/// their consumers, and starts the timers of their wills and of sessions that expire. Only the
/// first call among all workers has an effect. requires: the streams exist.
void delete_abandoned_sessions(mqtt_store&);

/// Starts the timers of the stored wills whose owners are gone. `may_run`: true for the owners that
/// need not be asked. requires: the streams exist.
void find_abandoned_wills(mqtt_store&, const std::function<bool(std::string_view owner)>& may_run);

/// The consumers of clean sessions expire when their server is away for a day. This probes one such
/// consumer at intervals, so that a server which returns later restores them. Once for each store.
void watch_expired_consumers(mqtt_store&);

}  // namespace wirebird::mqtt
