#include "dataplane/mqtt/retained_messages.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_service.hh"

namespace wirebird::mqtt {

namespace {

/// nats-servers cache retained messages. Older ones learn of a deletion from a notice, and newer
/// ones from the marker in the stream, which therefore stays for a moment.
void announce_deletion(mqtt_store& store, std::string_view subject, std::uint64_t marker) {
  store.send({store.reply_prefix() + "RD", object_of("subject", subject, "seq", marker)});
  store.worker.after(
      1s, [&store, marker] { store.delete_message(retained_stream, marker, ignore_response); });
}

}  // namespace

/// Sparkplug forbids the flag on a birth, and nats-server ignores both then.
bool is_to_be_retained(const mqtt::message& message) noexcept {
  return message.flags.retains != (sparkplug_kind_of(message.subject) == sparkplug_kind::birth);
}

void retain(mqtt_store& store, mqtt::message message, response_handler done) {
  WIREBIRD_ASSERT(is_to_be_retained(message));
  if (!std::exchange(message.flags.retains, true)) {
    message.subject = std::string(certificate_prefix).append(message.subject);
    if (!message.payload.empty()) store.send({message.subject, message.payload});
  }
  message.origin = store.origin();
  if (message.payload.empty())
    done = [&store, subject = message.subject, next = std::move(done)](const auto& response) {
      if (!response.failed()) announce_deletion(store, subject, response.sequence);
      next(response);
    };
  store.retained_subjects.note_write(message.subject);
  store.append({retained_stream.subject(message.subject), message.payload,
                retained_headers(message).finish()},
               std::move(done));
}

bool is_withheld(const mqtt_store& store, const mqtt::message& found) {
  const auto& users = store.rules().users;
  const auto user = found.user.empty() ? users.end() : users.find(found.user);
  if (user == users.end() || !user->second.may) return false;
  std::string_view published = found.subject;
  if (sparkplug_kind_of(published) == sparkplug_kind::birth_certificate)
    published.remove_prefix(certificate_prefix.size());
  if (auth::may_publish(*user->second.may, published)) return false;
  // Outside the cluster, another user may have the same name.
  return found.origin == store.origin() || !store.worker.has_links() ||
         store.service.keys.has_peer(found.origin);
}

}  // namespace wirebird::mqtt
