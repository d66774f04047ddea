#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

/// What the publisher's worker does so that access rules hold for the copies of importing accounts.
namespace wirebird::mqtt {

/// returns: false if the stored copy could get where the live message cannot, because of the
/// permissions of routes or a mapping of the stream's subjects. `published`: the subject
/// in the publisher's account.
[[nodiscard]] bool rules_allow_storing(worker_services&, std::string_view published,
                                       const broker::import_target&);

/// returns: stored_headers() with the header that makes the broker apply the rules of the live
/// message to the copy.
[[nodiscard]] std::string imported_headers(const mqtt_store& importer, const mqtt::message&,
                                           std::string_view id);

}  // namespace wirebird::mqtt
