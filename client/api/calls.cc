// The functions of wirebird.h for calls, consumers and watches. They check the arguments.
#include "client/api/client_arguments.hh"
#include "client/api/handle.hh"
#include "client/dispatcher.hh"
#include "client/jetstream/replies.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace wirebird::client {

namespace {

/// Each message of a batch may have to wait in the client or in the server.
constexpr unsigned batch_max = 1'000'000;

bool more_follows_in(unsigned flags) {
  require((flags & ~WIREBIRD_MORE) == 0, "a flag is unknown");
  return flags == WIREBIRD_MORE;
}

clock::duration duration_of(std::int64_t microseconds) noexcept {
  constexpr std::int64_t most = forever / std::chrono::microseconds(1);
  return microseconds < 0 ? forever : std::chrono::microseconds(std::min(microseconds, most));
}

call_options checked_call(const wirebird_call& given) {
  require(given.timeout_us > 0 || given.timeout_us == -1, "timeout_us must be above 0, or -1");
  return {given.tag, duration_of(given.timeout_us), more_follows_in(given.flags)};
}

bool is_name_character(char one) noexcept {
  return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9') ||
         one == '-' || one == '_';
}

std::string_view checked_bucket(wirebird_bytes given) {
  const std::string_view name = view_of(given);
  require(!name.empty() && std::ranges::all_of(name, is_name_character),
          "the name of a bucket consists of letters, digits, - and _");
  return name;
}

std::string_view checked_key(wirebird_bytes given, bool allows_wildcards) {
  const std::string_view key = view_of(given);
  const auto is_valid = [allows_wildcards](std::string_view token) {
    if (token == "*" || token == ">") return allows_wildcards;
    return std::ranges::all_of(
        token, [](char each) { return is_name_character(each) || each == '/' || each == '='; });
  };
  bool has_valid_tokens = protocol::is_valid_subscription(key);
  for (const std::string_view token : protocol::tokens(key))
    has_valid_tokens = has_valid_tokens && is_valid(token);
  require(has_valid_tokens,
          "a key consists of letters, digits, -, _, / and =, with single dots "
          "between them, and only a watch takes wildcards");
  return key;
}

std::string_view checked_name(wirebird_bytes given) {
  const std::string_view name = view_of(given);
  require(!name.empty() && is_one_word(name) && name.find_first_of(".*>") == name.npos,
          "the name of a stream or a consumer must not be empty, or contain spaces, ., * or >");
  return name;
}

store_conditions checked_conditions(const wirebird_store_options* given) {
  if (given == nullptr) return {};
  const std::string_view id = view_of(given->id);
  require(id.find_first_of("\r\n") == id.npos, "a message ID must not contain a line break");
  require(given->expects <= WIREBIRD_EXPECT_IN_SUBJECT, "the expectation is unknown");
  require(given->expects != WIREBIRD_EXPECT_NOTHING || given->sequence == 0,
          "a sequence needs an expectation");
  return {id, given->expects, given->sequence};
}

wirebird_status with_key(wirebird_client* client, wirebird_bytes bucket, wirebird_bytes key,
                         const wirebird_call& call, auto start) {
  return with_session(client, [&](session& to) {
    const bucket_key name{checked_bucket(bucket), checked_key(key, false)};
    const call_options options = checked_call(call);
    return start(to.calls().start(), name, options);
  });
}

wirebird_status with_new_reader(wirebird_client* client, std::uint64_t* id, auto add) {
  return with_session(client, [&](session& to) {
    const wirebird_status status = to.check_may_subscribe();
    if (status != WIREBIRD_OK) return status;
    const std::uint64_t added = add(to.calls());
    if (id != nullptr) *id = added;
    return status;
  });
}

wirebird_status send_verdict(wirebird_client* client, const wirebird_message* message,
                             std::string_view verdict, unsigned flags) {
  return with_session(client, [&](session& to) {
    require(message != nullptr, "the message is null");
    const std::string_view reply = view_of(message->reply);
    require(reply.starts_with("$JS.ACK.") && is_one_word(reply),
            "the message is not from a consumer");
    return to.send({reply, {}, {}, verdict}, call_transport::output::other, more_follows_in(flags));
  });
}

}  // namespace

}  // namespace wirebird::client

using namespace wirebird::client;

const wirebird_outcome* wirebird_last_outcome(const wirebird_client* client) {
  return client != nullptr ? &client->outcome : nullptr;
}

wirebird_status wirebird_start_request(wirebird_client* client, const wirebird_message* request,
                                       wirebird_call call) {
  return with_session(client, [&](session& to) {
    return to.calls().start().request(checked_message(request, to), checked_call(call));
  });
}

wirebird_status wirebird_stream_publish(wirebird_client* client, const wirebird_message* message,
                                        const wirebird_store_options* options, wirebird_call call) {
  return with_session(client, [&](session& to) {
    return to.calls().start().publish(checked_message(message, to), checked_conditions(options),
                                      checked_call(call));
  });
}

wirebird_status wirebird_bucket_get(wirebird_client* client, wirebird_bytes bucket,
                                    wirebird_bytes key, wirebird_call call) {
  return with_key(client, bucket, key, call, [](store_calls& calls, auto& name, auto& options) {
    return calls.get(name, options);
  });
}

wirebird_status wirebird_bucket_put(wirebird_client* client, wirebird_bytes bucket,
                                    wirebird_bytes key, wirebird_bytes value, wirebird_call call) {
  return with_key(client, bucket, key, call, [&](store_calls& calls, auto& name, auto& options) {
    return calls.put(name, view_of(value), std::nullopt, options);
  });
}

wirebird_status wirebird_bucket_create(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, wirebird_bytes value,
                                       wirebird_call call) {
  return with_key(client, bucket, key, call, [&](store_calls& calls, auto& name, auto& options) {
    return calls.create(name, view_of(value), options);
  });
}

wirebird_status wirebird_bucket_update(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, wirebird_bytes value, uint64_t revision,
                                       wirebird_call call) {
  return with_key(client, bucket, key, call, [&](store_calls& calls, auto& name, auto& options) {
    return calls.put(name, view_of(value), revision, options);
  });
}

wirebird_status wirebird_bucket_delete(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, uint64_t revision, wirebird_call call) {
  return with_key(client, bucket, key, call, [&](store_calls& calls, auto& name, auto& options) {
    return calls.put(name, std::nullopt, revision != 0 ? std::optional(revision) : std::nullopt,
                     options);
  });
}

wirebird_status wirebird_consume(wirebird_client* client, wirebird_bytes stream,
                                 wirebird_bytes consumer, unsigned batch, uint64_t* id) {
  return with_new_reader(client, id, [&](dispatcher& to) {
    require(batch > 0 && batch <= batch_max, "the batch must be from 1 to 1000000");
    return to.consume(checked_name(stream), checked_name(consumer), batch);
  });
}

wirebird_status wirebird_bucket_watch(wirebird_client* client, wirebird_bytes bucket,
                                      wirebird_bytes keys, uint64_t* id) {
  return with_new_reader(client, id, [&](dispatcher& to) {
    return to.watch(checked_bucket(bucket), checked_key(keys, true));
  });
}

wirebird_status wirebird_message_delivery(const wirebird_message* message,
                                          wirebird_delivery* delivery) {
  if (message == nullptr || delivery == nullptr) return WIREBIRD_INVALID;
  const auto text = [](wirebird_bytes of) {
    return of.data != nullptr ? std::string_view(of.data, of.size) : "";
  };
  const auto found = read_delivery(text(message->reply));
  if (!found) return WIREBIRD_INVALID;
  *delivery = {found->sequence,
               found->attempts,
               found->pending,
               static_cast<std::int64_t>(found->time_ns),
               {},
               0};
  constexpr std::string_view start = "$KV.";
  const std::string_view subject = text(message->subject);
  const std::size_t dot = subject.find('.', start.size());
  if (!subject.starts_with(start) || dot == subject.npos) return WIREBIRD_OK;
  delivery->key = bytes_of(subject.substr(dot + 1));
  delivery->is_deleted = is_deletion(text(message->headers)) ? 1 : 0;
  return WIREBIRD_OK;
}

wirebird_status wirebird_ack(wirebird_client* client, const wirebird_message* message,
                             unsigned flags) {
  return send_verdict(client, message, "+ACK", flags);
}

wirebird_status wirebird_nak(wirebird_client* client, const wirebird_message* message,
                             int64_t delay_us, unsigned flags) {
  if (delay_us <= 0) return send_verdict(client, message, "-NAK", flags);
  constexpr std::string_view start = R"(-NAK {"delay":)";
  std::array<char, 40> text{};
  char* end = text.data() + start.copy(text.data(), start.size());
  end =
      std::to_chars(end, &text.back(), std::chrono::nanoseconds(duration_of(delay_us)).count()).ptr;
  *end++ = '}';
  return send_verdict(client, message, {text.data(), end}, flags);
}

wirebird_status wirebird_term(wirebird_client* client, const wirebird_message* message,
                              unsigned flags) {
  return send_verdict(client, message, "+TERM", flags);
}
