#include "dataplane/broker/mqtt/shared_group.hh"

#include "protocol/json_writer.hh"
#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

shared_group::shared_group(mqtt_store& store, const std::string& sid, std::string subject)
    : store_(&store),
      hash_(store.context().short_hash(sid) + store.context().short_hash(sid + " ")),
      subject_(std::move(subject)),
      description_("MQTT shared subscription " + mqtt::queue_of(sid)) {}

std::string shared_group::consumer() const {
  return std::string(mqtt::shared_consumer_prefix).append(hash_);
}

std::string shared_group::marker_of(std::string_view member) const {
  return std::string(store_->streams.session_prefix())
      .append("share.")
      .append(hash_)
      .append(".")
      .append(member);
}

void shared_group::join(const std::string& member, bool is_clean,
                        const response_handler& done) const {
  store_->append_session(
      {marker_of(member)}, {}, [self = *this, is_clean, done](const mqtt::api_response& stored) {
        if (stored.failed()) return done(stored);
        if (is_clean) return self.ensure_consumer(true, done);
        // A persistent member removes the expiry. JetStream refuses the update if `mem_storage`
        // differs.
        self.write_consumer(false, [self, done](const mqtt::api_response& written) {
          if (!written.failed() || written.is_outage()) return done(written);
          self.ensure_consumer(false, done);
        });
      });
}

void shared_group::ensure_consumer(bool is_clean, const response_handler& done) const {
  const auto on_info = [self = *this, is_clean, done](const mqtt::api_response& info) {
    if (info.error != mqtt::api_error::consumer_not_found) return done(info);
    self.write_consumer(is_clean, done);
  };
  store_->call("CONSUMER.INFO", mqtt::message_stream, {}, on_info, consumer());
}

void shared_group::write_consumer(bool is_clean, const response_handler& done) const {
  constexpr std::size_t description_bytes_max = 4000;
  const mqtt_rules& rules = store_->context().rules();
  duration threshold = rules.consumer_inactive_threshold;
  if (is_clean && threshold == duration::zero()) threshold = clean_consumer_expiry;
  protocol::json_object_writer out;
  out.add("durable_name", consumer());
  if (description_.size() <= description_bytes_max) out.add("description", description_);
  out.add("deliver_subject", deliver_subject());
  out.add("deliver_group", queue);
  out.add("filter_subject", mqtt::message_stream.subject(subject_));
  out.add("deliver_policy", "new");
  out.add("ack_policy", "explicit");
  out.add("ack_wait", rules.ack_wait.count());
  out.add("max_ack_pending", rules.max_ack_pending);
  out.add_unless_zero("inactive_threshold", threshold.count());
  if (rules.has_memory_consumers) out.add("mem_storage", true);
  store_->add_consumer(mqtt::message_stream, consumer(), std::move(out).finish(), done);
}

void shared_group::leave(const std::string& member, const response_handler& done) const {
  const auto on_other = [self = *this, done](const mqtt::api_response& other) {
    if (other.error != mqtt::api_error::message_not_found) return done(other);
    self.delete_consumer(done);
  };
  store_->purge(mqtt::session_stream, marker_of(member),
                [self = *this, on_other, done](const mqtt::api_response& purged) {
                  if (purged.failed()) return done(purged);
                  self.store_->load_last(mqtt::session_stream, self.marker_of("*"), on_other);
                });
}

/// A member that has joined meanwhile may have found the old consumer, and needs a new one.
void shared_group::delete_consumer(const response_handler& done) const {
  const auto on_member = [self = *this, done](const mqtt::api_response& member) {
    if (member.failed()) return done(member);
    self.ensure_consumer(false, done);
  };
  const auto on_deleted = [self = *this, on_member, done](const mqtt::api_response& deleted) {
    if (deleted.is_outage()) return done(deleted);
    self.store_->load_last(mqtt::session_stream, self.marker_of("*"), on_member);
  };
  store_->call("CONSUMER.DELETE", mqtt::message_stream, {}, on_deleted, consumer());
}

/// During the delay, JetStream learns that a member has left.
void return_to_group(mqtt_store& store, std::string_view ack_subject) {
  if (ack_subject.find(mqtt::shared_consumer_prefix) != std::string_view::npos &&
      mqtt::read_ack_subject(ack_subject))
    store.send({ack_subject, R"(-NAK {"delay":100000000})"});
}

}  // namespace wirebird::broker
