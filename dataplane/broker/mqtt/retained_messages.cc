#include "dataplane/broker/mqtt/retained_messages.hh"

#include "dataplane/auth/permission.hh"
#include "protocol/json_writer.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

namespace wirebird::broker {

namespace {

/// Reads the matches in a range of sequences. It splits long ranges, so that requests overlap.
struct retained_search : std::enable_shared_from_this<retained_search> {
  static constexpr unsigned parallel_max = 16;
  static constexpr std::uint64_t split_length_min = 64;

  explicit retained_search(mqtt_store& in) noexcept : store(in) {}

  /// Messages behind the present last one reach a subscriber anyway.
  void start() {
    ++active;
    store.load_last(mqtt::retained_stream, subject,
                    [this, self = shared_from_this()](const auto& found) {
                      last = found.message;
                      if (!found.failed() && protocol::has_wildcard(subject))
                        search(1, last.sequence);
                      leave(found);
                    });
  }

  void search(std::uint64_t from, std::uint64_t end) {
    if (from >= end || is_stopped) return;
    ++active;
    store.load_next(mqtt::retained_stream, subject, from,
                    [=, this, self = shared_from_this()](const auto& found) {
                      if (const std::uint64_t at = found.message.sequence; at >= from && at < end) {
                        take(found.message);
                        const bool splits = active < parallel_max && end - at >= split_length_min &&
                                            !store.is_busy();
                        const std::uint64_t middle = splits ? at + (end - at) / 2 : end;
                        search(at + 1, middle);
                        search(middle, end);
                      }
                      leave(found);
                    });
  }

  void take(const mqtt::stream_message& stored) {
    if (is_stopped || !protocol::matches(subject, stored.subject)) return;
    if (const auto message = mqtt::read_retained(stored))
      is_stopped = !visit(*message, stored.sequence);
  }

  void leave(const mqtt::api_response& response) {
    if (response.failed() && response.error != mqtt::api_error::message_not_found)
      outcome = {response.error, response.description};
    if (--active > 0) return;
    take(last);
    done(outcome);
  }

  mqtt_store& store;
  std::string subject;
  retained_visitor visit;
  response_handler done;
  mqtt::stream_message last;
  mqtt::api_response outcome;
  unsigned active = 0;
  bool is_stopped = false;
};

/// nats-servers cache retained messages. Older ones learn of a deletion from a notice, and newer
/// ones from the marker in the stream, which therefore stays for a moment.
void announce_deletion(mqtt_store& store, std::string_view subject, std::uint64_t marker) {
  protocol::json_object_writer notice;
  notice.add("subject", subject);
  notice.add("seq", marker);
  store.send({store.reply_prefix() + "RD", std::move(notice).finish()});
  store.context().after(1s, [&store, marker] {
    store.delete_message(mqtt::retained_stream, marker, [](const auto&) {});
  });
}

/// `replaced`: the sequence that the present message must have; empty: any.
void write_retained(mqtt_store& store, const mqtt::message& message, std::string_view replaced,
                    response_handler done) {
  if (message.payload.empty())
    done = [&store, subject = message.subject, next = std::move(done)](const auto& response) {
      if (!response.failed()) announce_deletion(store, subject, response.sequence);
      next(response);
    };
  store.append(
      {mqtt::retained_stream.subject(message.subject), message.payload,
       mqtt::retained_headers(message).add(mqtt::expected_sequence_header, replaced).finish()},
      std::move(done));
}

/// A replicated stream numbers a message before it is committed. The wait ends after about a
/// second, because a change of leader may drop the message.
void await_commit(mqtt_store& store, std::uint64_t sequence, duration delay,
                  const response_handler& done) {
  if (sequence == store.committed_retained || delay > 1s) return done({});
  store.call("STREAM.INFO", mqtt::retained_stream, {}, [=, &store](const mqtt::api_response& info) {
    if (info.failed()) return done({});
    store.committed_retained = mqtt::number_at(info.json, "state", "last_seq");
    if (store.committed_retained >= sequence) return done({});
    store.context().after(delay, [=, &store] { await_commit(store, sequence, 2 * delay, done); });
  });
}

}  // namespace

/// Sparkplug forbids the flag on a birth, and nats-server ignores both then.
bool is_to_be_retained(const mqtt::message& message) noexcept {
  return message.flags.retains !=
         (mqtt::sparkplug_kind_of(message.subject) == mqtt::sparkplug_kind::birth);
}

void retain(mqtt_store& store, mqtt::message message, response_handler done) {
  if (!std::exchange(message.flags.retains, true)) {
    message.subject = std::string(mqtt::certificate_prefix).append(message.subject);
    if (!message.payload.empty()) store.send({message.subject, message.payload});
  }
  message.origin = store.origin();
  write_retained(store, message, {}, std::move(done));
}

/// Reads overtake the stream's queue of writes. A write with an impossible condition does not, and
/// its error names the last sequence.
void await_retained_writes(mqtt_store& store, response_handler done) {
  const auto on_refused = [&store, next = std::move(done)](const mqtt::api_response& response) {
    if (response.error == mqtt::api_error::timeout) return next(response);
    if (response.error != mqtt::api_error::wrong_sequence) return next({});
    const std::string_view text = response.description;
    await_commit(store, mqtt::number_in(text.substr(text.rfind(' ') + 1)), 2ms, next);
  };
  store.when_free([&store, on_refused] {
    store.append(
        {mqtt::retained_stream.subject("$MQTT.barrier"),
         {},
         mqtt::header_writer().add("Nats-Expected-Last-Sequence", "999999999999999999").finish()},
        on_refused);
  });
}

void visit_retained(mqtt_store& store, std::string_view pattern, retained_visitor visit,
                    response_handler done) {
  const auto search = std::make_shared<retained_search>(store);
  search->subject = mqtt::retained_stream.subject(pattern);
  search->visit = std::move(visit);
  search->done = std::move(done);
  store.when_free([search] { search->start(); });
}

void delete_forbidden_retained(mqtt_store& store) {
  const auto rules = store.context().state.rules.mqtt;
  if (rules->users.empty()) return;
  const auto review = [&store, rules](const mqtt::message& found, std::uint64_t sequence) {
    if (found.user.empty() || found.origin != store.origin()) return true;
    std::string_view published = found.subject;
    if (mqtt::sparkplug_kind_of(published) == mqtt::sparkplug_kind::birth_certificate)
      published.remove_prefix(mqtt::certificate_prefix.size());
    const auto user = rules->users.find(found.user);
    if (user == rules->users.end() ||
        (user->second && !auth::may_publish(*user->second, published)))
      write_retained(store, {found.subject, {}, found.flags, found.user, found.origin},
                     std::to_string(sequence), [](const auto&) {});
    return true;
  };
  visit_retained(store, ">", review, [](const auto&) {});
}

}  // namespace wirebird::broker
