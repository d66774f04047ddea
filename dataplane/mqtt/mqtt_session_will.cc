// How a session keeps its will in its record until the will is published or discarded.
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_client.hh"

#include <memory>
#include <string>
#include <utility>

namespace wirebird::mqtt {

/// A device that connects meanwhile waits for this object, and so follows the will.
void mqtt_session::finish_absent(mqtt_store& in, const session_record& old, std::uint64_t sequence,
                                 const std::shared_ptr<last_will>& will, bool expires) {
  const auto session = std::make_shared<mqtt_session>(in, nullptr, old.client_id, 0U);
  in.sessions.emplace(session->hash, session);
  ++in.worker.shutdown_holds;
  session_record& own = session->record;
  if (expires) {
    own.filters = old.filters;
    own.consumers = old.consumers;
    session->unreleased = 1;
  } else {
    own = old;
    if (own.may_expire() && own.ended_at == 0) own.ended_at = in.worker.unix_ms();
  }
  // The will stays in the record until it is published, so that a crash cannot lose it.
  own.will = will == nullptr ? std::string() : old.will;
  session->claim(sequence, [self = session.get(), will](const api_response& claimed) {
    if (claimed.failed()) return;
    self->store.absent.on_finished(self->hash);
    if (will != nullptr) self->publish_will(will);
  });
}

void mqtt_session::store_will(std::string sealed) {
  if (std::exchange(record.will, std::move(sealed)).empty() && record.will.empty()) return;
  // The record of a clean session is about to be deleted.
  if (is_owner() && (client_ != nullptr || !record.is_clean)) save();
}

void mqtt_session::publish_will(const std::shared_ptr<last_will>& will) {
  WIREBIRD_ASSERT(!is_publishing_will_);
  is_publishing_will_ = true;
  const auto on_stored = before_successor([this, will](const api_response& stored) {
    is_publishing_will_ = false;
    if (stored.is_outage() && !record.will.empty())
      delay_will({will, worker.now + absent_sessions::retry_interval});
    else
      store_will({});
  });
  worker.soon([this, will, on_stored] { will->publish(store, on_stored); });
}

void mqtt_session::confirm_ownership() {
  if (client_ == nullptr || record.will.empty() || !is_owner()) return;
  const auto load = [&in = store, name = hash](response_handler next) {
    in.load_session(name, std::move(next));
  };
  store.repeat_in_outage(
      60, load, while_connected([this](const api_response& found) {
        const auto stored = read_session(found.message.payload);
        if (found.error != api_error::message_not_found &&
            (!stored || stored->owner == store.id() || found.message.sequence <= sequence_))
          return;
        sequence_ = 0;
        client_->drop_will();
        client_->close(
            close_reason::storage_failure,
            "Closing because another server has ended the session while this one was away");
      }));
}

void mqtt_session::watch_absence() {
  delayed_will will = will_ == nullptr ? delayed_will() : std::move(*will_);
  will.stored = stored_will_;
  if (will.source == nullptr && stored_will_ != 0) will.due = worker.now;
  store.absent.watch(hash, sequence_, record.expiry(), std::move(will));
}

}  // namespace wirebird::mqtt
