#include "dataplane/broker/mqtt/abandoned_sessions.hh"

#include "dataplane/broker/mqtt/mqtt_store.hh"

namespace wirebird::broker {

namespace {

void delete_session(mqtt_store& store, const mqtt::session_record& record, std::uint64_t sequence) {
  for (const auto& [sid, consumer] : record.consumers)
    if (sid != mqtt::pubrel_sid) store.delete_consumer(mqtt::message_stream, consumer.name);
  // The client may be back, and its QoS 2 state has the same names. If such state exists, the
  // record stays, so that the next login discards both.
  if (record.consumers.contains(mqtt::pubrel_sid)) return;
  store.load_last(
      mqtt::unreleased_stream,
      mqtt::unreleased_stream.subject(mqtt::subject_of_client_id(record.client_id)).append(".*"),
      [&store, sequence](const mqtt::api_response& found) {
        if (found.error == mqtt::api_error::message_not_found)
          store.delete_message(mqtt::session_stream, sequence, [](const auto&) {});
      });
}

void scan_sessions(mqtt_store& store, std::uint64_t from) {
  const auto on_record = [&store, from](const mqtt::api_response& found) {
    if (found.is_outage() && store.session() != nullptr)
      return store.context().after(2s, [&store, from] { scan_sessions(store, from); });
    const std::uint64_t sequence = found.message.sequence;
    if (found.failed() || sequence < from) return;
    const auto record = mqtt::read_session(found.message.payload);
    // The records of earlier processes precede those of this one.
    if (record && store.is_from_this_process(*record)) return;
    scan_sessions(store, sequence + 1);
    if (!record || !record->is_clean || !store.is_from_this_server(*record)) return;
    if (record->owner.empty()) return;
    // A running server may have the same name. This request matches none of its sessions.
    store.handover.ask(record->owner, "none", {}, store.context().rules().api_timeout,
                       [&store, old = *record, sequence](handover_answer answer) {
                         if (answer == handover_answer::unreachable)
                           delete_session(store, old, sequence);
                       });
  };
  store.when_free([&store, from, on_record] {
    store.load_next(mqtt::session_stream, store.streams.session_prefix() + "*", from, on_record);
  });
}

}  // namespace

void delete_abandoned_sessions(mqtt_store& store) {
  if (!store.is_local()) return;
  auto& scanned = *store.context().rules().scanned_accounts;
  const std::uint64_t mark = std::uint64_t{store.account().id} + 1;
  if (scanned[mark % scanned.size()].exchange(mark) != mark) scan_sessions(store, 1);
}

}  // namespace wirebird::broker
