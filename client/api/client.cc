// The functions of wirebird.h that use a connection. They check the arguments for the session.
#include "client/api/client_arguments.hh"
#include "client/api/handle.hh"
#include "client/dispatcher.hh"
#include "client/in_place.hh"
#include "protocol/subject.hh"

#include <new>

using namespace wirebird::client;
using wirebird::protocol::message_view;

namespace {

clock::time_point end_of(int timeout) {
  if (timeout == 0) return session::at_once;
  return clock::now() + (timeout < 0 ? forever : std::chrono::milliseconds(timeout));
}

void describe(const message_view& message, std::uint64_t subscription, wirebird_message& into) {
  into = {bytes_of(message.subject), bytes_of(message.body), bytes_of(message.reply),
          bytes_of(message.headers), subscription};
}

wirebird_status deliver(wirebird_status status, const session& from, wirebird_message& into) {
  if (status == WIREBIRD_OK) describe(from.received().message, from.received().subscription, into);
  return status;
}

[[gnu::noinline]] void deliver_event(wirebird_client& client, const dispatcher& from,
                                     wirebird_message& into) {
  const outcome& last = from.last_outcome();
  // The dispatcher reuses its text for the calls that the application does not see.
  auto& reason = client.outcome_text;
  reason.at(last.reason.copy(reason.data(), reason.size() - 1)) = '\0';
  client.outcome = {last.tag,      last.status,   last.error_code,
                    reason.data(), last.sequence, last.is_duplicate ? 1 : 0};
  describe(last.message, from.last_subscription(), into);
}

/// After a failed wirebird_connect(), the calls of the earlier connection still get their outcomes.
[[gnu::noinline]] wirebird_status next_without_session(wirebird_client& client,
                                                       wirebird_message* into) {
  if (client.lost_tags.empty() || into == nullptr) return WIREBIRD_CLOSED;
  client.outcome = {client.lost_tags.back(),
                    WIREBIRD_UNKNOWN,
                    0,
                    "the application has ended the connection",
                    0,
                    0};
  client.lost_tags.pop_back();
  *into = {};
  return WIREBIRD_OUTCOME;
}

void end_session(wirebird_client& client) noexcept {
  const std::unique_ptr<session> ended = std::move(client.session);
  const bool is_copy = client.forked.is_set();
  client.forked.reset();
  if (!ended) return;
  try {
    if (is_copy) return ended->leave_to_parent();
    ended->linger();
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): the output has had its chance
  }
}

[[gnu::noinline]] wirebird_status publish_any(wirebird_client* client,
                                              const wirebird_message* message, unsigned flags) {
  return with_session(client, [&](session& to) {
    require((flags & ~WIREBIRD_MORE) == 0, "a flag is unknown");
    return to.publish(checked_message(message, to), flags == WIREBIRD_MORE);
  });
}

[[gnu::noinline, gnu::flatten, gnu::hot]] wirebird_status publish_on_rings(
    wirebird_client* client, const wirebird_message* message, unsigned flags, session& to) {
  if ((flags & ~WIREBIRD_MORE) != 0 || message == nullptr || message->headers.size != 0)
    return publish_any(client, message, flags);
  const auto publish = [&](wirebird_bytes reply) {
    const wirebird_message plain{message->subject, message->payload, reply, {}, 0};
    return to.publish_in_place(checked_message(&plain, to), flags == WIREBIRD_MORE);
  };
  try {
    // The compiler drops all work for a reply subject from the first call.
    if (message->reply.size == 0 ? publish({}) : publish(message->reply)) [[likely]]
      return WIREBIRD_OK;
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): publish_any() reports it
  }
  return publish_any(client, message, flags);
}

[[gnu::noinline]] wirebird_status next_any(wirebird_client* client, wirebird_message* message,
                                           int timeout) {
  return guarded(client, [&] {
    session* const from = client->usable_session();
    if (from == nullptr) return next_without_session(*client, message);
    require(message != nullptr, "the message is null");
    const wirebird_status status = from->next(end_of(timeout));
    if (status == WIREBIRD_OK) return deliver(status, *from, *message);
    if (status >= WIREBIRD_OUTCOME) [[unlikely]]
      deliver_event(*client, *from->started_calls(), *message);
    return status;
  });
}

[[gnu::noinline, gnu::flatten, gnu::hot]] wirebird_status next_on_rings(wirebird_client* client,
                                                                        wirebird_message* message,
                                                                        int timeout,
                                                                        session& from) {
  operation received;
  const found_in_place found = from.next_in_place(received);
  if (found == found_in_place::message) [[likely]] {
    describe(received.message, received.subscription, *message);
    return WIREBIRD_OK;
  }
  if (found == found_in_place::nothing && timeout == 0 && from.rests())
    return client->last_status = WIREBIRD_TIMEOUT;
  return next_any(client, message, timeout);
}

}  // namespace

wirebird_client* wirebird_new() {
  try {
    return new wirebird_client;
  } catch (const std::bad_alloc&) {
    return nullptr;
  }
}

void wirebird_free(wirebird_client* client) {
  if (client != nullptr) end_session(*client);
  delete client;
}

const char* wirebird_error(const wirebird_client* client) {
  if (client == nullptr) return "the client is null";
  switch (client->last_status) {
    case WIREBIRD_OK: return "";
    case WIREBIRD_TIMEOUT: return "nothing has arrived in time";
    case WIREBIRD_FULL:
      return "a buffer is full, or too many calls are open; take what has arrived, or flush";
    case WIREBIRD_NO_RESPONDERS: return "the subject has no subscription";
    case WIREBIRD_RECONNECTED: return "the client has reconnected";
    case WIREBIRD_OUTCOME:
    case WIREBIRD_STOPPED: return client->outcome.reason;
    case WIREBIRD_CAUGHT_UP: return "the watch has delivered the existing values";
    case WIREBIRD_LOGIN_REFUSED:
      if (client->session) return client->session->last_failure().what();
      [[fallthrough]];
    case WIREBIRD_INVALID:
    case WIREBIRD_FAILED: return client->exception_text.data();
    default:
      return client->session ? client->session->last_failure().what()
                             : "the client has not connected";
  }
}

wirebird_status wirebird_connect(wirebird_client* client, const char* urls) {
  return guarded(client, [&] {
    connect_settings& settings = client->settings;
    settings.servers = server_url::parse_list(urls != nullptr ? urls : "");
    require(!settings.servers.empty(), "the list of URLs is empty");
    require(settings.login.creds_file.empty() || settings.login.nkey_file.empty(),
            "use either the option creds or the option nkey");
    require(settings.tls.key_file.empty() || !settings.tls.cert_file.empty(),
            "the option tlskey needs the option tlscert");
    // The calls that a forked child has inherited are its parent's.
    if (client->session && client->session->started_calls() != nullptr && !client->forked.is_set())
      client->session->started_calls()->append_open_tags(client->lost_tags);
    end_session(*client);
    client->status_without_session = WIREBIRD_CLOSED;
    client->session = std::make_unique<session>(settings);
    for (auto& tags = client->lost_tags; !tags.empty(); tags.pop_back())
      client->session->calls().add_lost_call(tags.back());
    return WIREBIRD_OK;
  });
}

wirebird_status wirebird_publish(wirebird_client* client, const wirebird_message* message,
                                 unsigned flags) {
  session* const to = client != nullptr ? client->session_on_rings() : nullptr;
  if (to == nullptr) return publish_any(client, message, flags);
  return publish_on_rings(client, message, flags, *to);
}

wirebird_status wirebird_subscribe(wirebird_client* client, const char* subject, const char* queue,
                                   uint64_t* id) {
  return with_session(client, [&](session& to) {
    require(subject != nullptr && is_one_word(subject) &&
                wirebird::protocol::is_valid_subscription(subject),
            "the subject is not valid");
    const std::string_view group = queue != nullptr ? queue : "";
    require(is_one_word(group), "a queue group must not contain spaces or control characters");
    std::uint64_t ignored = 0;
    return to.subscribe(subject, group, id != nullptr ? *id : ignored);
  });
}

wirebird_status wirebird_unsubscribe(wirebird_client* client, uint64_t id) {
  return with_session(client, [&](session& from) {
    require(from.unsubscribe(id), "no subscription has this ID");
    return WIREBIRD_OK;
  });
}

wirebird_status wirebird_next(wirebird_client* client, wirebird_message* message, int timeout) {
  session* const from = client != nullptr ? client->session_on_rings() : nullptr;
  if (from == nullptr || message == nullptr) return next_any(client, message, timeout);
  return next_on_rings(client, message, timeout, *from);
}

wirebird_status wirebird_request(wirebird_client* client, const wirebird_message* request,
                                 wirebird_message* reply, int timeout) {
  return with_session(client, [&](session& to) {
    require(reply != nullptr, "the reply is null");
    return deliver(to.request(checked_message(request, to), end_of(timeout)), to, *reply);
  });
}

wirebird_status wirebird_flush(wirebird_client* client, int timeout) {
  return with_session(client, [&](session& to) { return to.flush(end_of(timeout)); });
}

wirebird_status wirebird_drain(wirebird_client* client) {
  return with_session(client, [](session& from) { return from.drain(); });
}

int wirebird_prepare_wait(wirebird_client* client) {
  int descriptor = -1;
  with_session(client, [&](session& from) {
    descriptor = from.prepare_wait();
    return WIREBIRD_OK;
  });
  return descriptor;
}
