#include "dataplane/mqtt/retained_messages.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/base/check.hh"

namespace wirebird::mqtt {

namespace {

/// nats-servers cache retained messages. Older ones learn of a deletion from a notice, and newer
/// ones from the marker in the stream, which therefore stays for a moment.
void announce_deletion(mqtt_store& store, std::string_view subject, std::uint64_t marker) {
  store.send({store.reply_prefix() + "RD", object_of("subject", subject, "seq", marker)});
  store.worker.after(
      1s, [&store, marker] { store.delete_message(retained_stream, marker, ignore_response); });
}

/// `replaced`: the sequence that the present message must have; empty: any.
void write_retained(mqtt_store& store, const mqtt::message& message, std::string_view replaced,
                    response_handler done) {
  if (message.payload.empty())
    done = [&store, subject = message.subject, next = std::move(done)](const auto& response) {
      if (!response.failed()) announce_deletion(store, subject, response.sequence);
      next(response);
    };
  store.append({retained_stream.subject(message.subject), message.payload,
                retained_headers(message).add(expected_sequence_header, replaced).finish()},
               std::move(done));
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
  write_retained(store, message, {}, std::move(done));
}

void delete_forbidden_retained(mqtt_store& store) {
  const auto rules = store.worker.rules.mqtt;
  if (rules->users.empty()) return;
  const auto review = [&store, rules](std::size_t, const mqtt::message& found,
                                      std::uint64_t sequence) {
    if (found.user.empty() || found.origin != store.origin()) return true;
    std::string_view published = found.subject;
    if (sparkplug_kind_of(published) == sparkplug_kind::birth_certificate)
      published.remove_prefix(certificate_prefix.size());
    const auto user = rules->users.find(found.user);
    if (user == rules->users.end() ||
        (user->second && !auth::may_publish(*user->second, published)))
      write_retained(store, {found.subject, {}, found.flags, found.user, found.origin},
                     std::to_string(sequence), ignore_response);
    return true;
  };
  store.retained.visit({{">"}, review, ignore_response});
}

}  // namespace wirebird::mqtt
