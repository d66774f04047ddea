#pragma once

namespace wirebird::broker {

class mqtt_store;

/// Deletes the clean sessions that earlier processes of this server have left in the account, with
/// their consumers. Only the first call among all workers has an effect. requires: the streams
/// exist.
void delete_abandoned_sessions(mqtt_store&);

}  // namespace wirebird::broker
