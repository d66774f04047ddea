// The functions of wirebird.h that use a connection. They check the arguments for the session.
#include "client/api/handle.hh"
#include "protocol/subject.hh"

#include <new>

using namespace wirebird::client;
using wirebird::protocol::message_view;

namespace {

wirebird_status with_session(wirebird_client* handle, auto body) {
  return guarded(handle,
                 [&] { return handle->session ? body(*handle->session) : WIREBIRD_CLOSED; });
}

clock::time_point end_of(int timeout) {
  if (timeout == 0) return session::at_once;
  return clock::now() + (timeout < 0 ? forever : std::chrono::milliseconds(timeout));
}

std::string_view view_of(wirebird_bytes bytes) {
  require(bytes.data != nullptr || bytes.size == 0, "a part of the message has a size but no data");
  return {bytes.data, bytes.size};
}

[[noreturn, gnu::cold, gnu::noinline]] void reject_payload(std::size_t limit) {
  throw payload_failure(limit);
}

/// The server would answer each of these mistakes by closing the connection, or misread the line.
[[gnu::always_inline]] inline message_view checked_message(const wirebird_message* given,
                                                           const session& to) {
  require(given != nullptr, "the message is null");
  const message_view message{view_of(given->subject), view_of(given->reply),
                             view_of(given->headers), view_of(given->payload)};
  require(!message.subject.empty(), "the subject is empty");
  require(is_one_word(message.subject) && is_one_word(message.reply),
          "a subject must not contain spaces or control characters");
  require(message.headers.empty() ||
              (message.headers.starts_with("NATS/1.0") && message.headers.ends_with("\r\n\r\n")),
          "a header block must start with NATS/1.0 and end with an empty line");
  const std::size_t most = to.max_payload();
  if (message.body.size() > most || message.headers.size() > most - message.body.size())
    reject_payload(most);
  return message;
}

wirebird_status deliver(wirebird_status status, const session& from, wirebird_message& into) {
  if (status != WIREBIRD_OK) return status;
  const auto bytes = [](std::string_view text) { return wirebird_bytes{text.data(), text.size()}; };
  const message_view& message = from.received().message;
  into = {bytes(message.subject), bytes(message.body), bytes(message.reply), bytes(message.headers),
          from.received().subscription};
  return status;
}

}  // namespace

wirebird_client* wirebird_new() {
  return new (std::nothrow) wirebird_client;
}

void wirebird_free(wirebird_client* client) {
  delete client;
}

const char* wirebird_error(const wirebird_client* client) {
  if (client == nullptr) return "the client is null";
  switch (client->last_status) {
    case WIREBIRD_OK: return "";
    case WIREBIRD_TIMEOUT: return "nothing has arrived in time";
    case WIREBIRD_FULL: return "a buffer is full; take the messages that have arrived, or flush";
    case WIREBIRD_NO_RESPONDERS: return "the subject has no subscription";
    case WIREBIRD_RECONNECTED: return "the client has reconnected";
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
    client->session.reset();
    client->session = std::make_unique<session>(settings);
    return WIREBIRD_OK;
  });
}

wirebird_status wirebird_publish(wirebird_client* client, const wirebird_message* message,
                                 unsigned flags) {
  return with_session(client, [&](session& to) {
    require((flags & ~WIREBIRD_MORE) == 0, "a flag is unknown");
    return to.publish(checked_message(message, to), flags == WIREBIRD_MORE);
  });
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
  return with_session(client, [&](session& from) {
    require(message != nullptr, "the message is null");
    return deliver(from.next(end_of(timeout)), from, *message);
  });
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
