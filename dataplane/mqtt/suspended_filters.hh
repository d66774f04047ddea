#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// Applies new permissions to the filters of a session. MQTT cannot tell a client that it has lost
/// a subscription, so a forbidden filter stays in the record, and its consumer keeps the messages.
/// The filter resumes with its permission, as it would at a login. requires: the session has its
/// client.
void suspend_or_resume_filters(mqtt_session&);

}  // namespace wirebird::mqtt
