#include "client/jetstream/store_calls.hh"

#include "client/failure.hh"
#include "client/jetstream/replies.hh"

#include <array>
#include <charconv>

namespace wirebird::client {

namespace {

constexpr std::string_view usual_prefix = "$JS.API";
constexpr std::string_view no_headers = "NATS/1.0\r\n\r\n";
constexpr std::string_view deletion_headers = "NATS/1.0\r\nKV-Operation: DEL\r\n\r\n";

void append_key_subject(std::string& to, const bucket_key& name) {
  to.append("$KV.").append(name.bucket).append(1, '.').append(name.key);
}

bucket_key key_of(const call& open) noexcept {
  return {open.bucket, open.key};
}

void remember_key(call& open, const bucket_key& name) {
  open.bucket = name.bucket;
  open.key = name.key;
}

}  // namespace

wirebird_status store_calls::request(const protocol::message_view& message,
                                     const call_options& options) {
  const std::string_view subject = message.subject;
  call_step step = call_step::request;
  if ((subject.starts_with("$JS.") && subject.contains(".API.") &&
       !subject.starts_with("$JS.ACK.")) ||
      (subject.starts_with(prefix_) && subject.substr(prefix_.size()).starts_with('.'))) {
    // A stored message has its own subject, so nothing would tell which call it answers.
    if (subject.contains(".CONSUMER.MSG.NEXT."))
      throw failure(cause::invalid, "use wirebird_consume() or wirebird_request() for a pull");
    if (!subject.contains(".DIRECT.GET."))
      step = subject.contains(".$KV.") && !subject.contains(".CONSUMER.") ? call_step::store
                                                                          : call_step::api_request;
  }
  return calls_.start(step, message, options);
}

std::string_view store_calls::headers_with(std::string_view given,
                                           const store_conditions& conditions) {
  if (conditions.id.empty() && conditions.expects == WIREBIRD_EXPECT_NOTHING) return given;
  if (given.empty()) given = no_headers;
  // Ours come first, because the server reads the first header of a name.
  const std::size_t first_line_size = given.find('\n') + 1;
  headers_ = given.substr(0, first_line_size);
  if (!conditions.id.empty()) headers_.append("Nats-Msg-Id: ").append(conditions.id).append("\r\n");
  if (conditions.expects != WIREBIRD_EXPECT_NOTHING) {
    std::array<char, 20> digits{};
    headers_
        .append(conditions.expects == WIREBIRD_EXPECT_IN_STREAM
                    ? "Nats-Expected-Last-Sequence: "
                    : "Nats-Expected-Last-Subject-Sequence: ")
        .append(digits.data(), std::to_chars(digits.begin(), digits.end(), conditions.sequence).ptr)
        .append("\r\n");
  }
  return headers_.append(given.substr(first_line_size));
}

wirebird_status store_calls::publish(protocol::message_view message,
                                     const store_conditions& conditions,
                                     const call_options& options) {
  message.headers = headers_with(message.headers, conditions);
  return calls_.start(call_step::store, message, options);
}

protocol::message_view store_calls::entry(const bucket_key& name,
                                          std::optional<std::string_view> value,
                                          std::optional<std::uint64_t> revision) {
  subject_.clear();
  if (prefix_ != usual_prefix) subject_.append(prefix_).append(1, '.');
  append_key_subject(subject_, name);
  const store_conditions conditions{
      .expects = revision ? WIREBIRD_EXPECT_IN_SUBJECT : WIREBIRD_EXPECT_NOTHING,
      .sequence = revision.value_or(0)};
  return {
      subject_, {}, headers_with(value ? "" : deletion_headers, conditions), value.value_or("")};
}

protocol::message_view store_calls::direct_get(const bucket_key& name) {
  subject_.assign(prefix_).append(".DIRECT.GET.KV_").append(name.bucket).append(1, '.');
  append_key_subject(subject_, name);
  return {subject_, {}, {}, {}};
}

protocol::message_view store_calls::leader_get(const bucket_key& name) {
  subject_.assign(prefix_).append(".STREAM.MSG.GET.KV_").append(name.bucket);
  // No character of a bucket or a key needs an escape.
  append_key_subject(body_.assign(R"({"last_by_subj":")"), name);
  return {subject_, {}, {}, body_.append("\"}")};
}

wirebird_status store_calls::get(const bucket_key& name, const call_options& options) {
  remember_key(calls_.spare(), name);
  return calls_.start(call_step::get_direct, direct_get(name), options);
}

wirebird_status store_calls::create(const bucket_key& name, std::string_view value,
                                    const call_options& options) {
  call& added = calls_.spare();
  remember_key(added, name);
  added.value = value;
  return calls_.start(call_step::create, entry(name, value, 0), options);
}

wirebird_status store_calls::put(const bucket_key& name, std::optional<std::string_view> value,
                                 std::optional<std::uint64_t> revision,
                                 const call_options& options) {
  return calls_.start(call_step::store, entry(name, value, revision), options);
}

bool store_calls::finish(call& open, outcome& result) {
  switch (open.step) {
    case call_step::request: read_reply(result); break;
    case call_step::api_request:
    case call_step::for_reader: read_api_reply(result); break;
    case call_step::store: read_publish_ack(result); break;
    case call_step::get_direct:
      read_direct_entry(result);
      if (result.status != WIREBIRD_NO_RESPONDERS) break;
      return resume(open, call_step::get_from_leader, leader_get(key_of(open)), result);
    case call_step::get_from_leader: read_encoded_entry(result, decoded_); break;
    case call_step::create:
      read_publish_ack(result);
      if (result.status != WIREBIRD_CONFLICT) break;
      // The description ends with the revision of the entry, if the server knows it.
      open.revision =
          number_in(std::string_view(result.reason).substr(result.reason.rfind(' ') + 1));
      return resume(open, call_step::create_get_direct, direct_get(key_of(open)), result);
    case call_step::create_get_direct:
      read_direct_entry(result);
      // A replica may lag behind the leader that has refused the value.
      if (open.revision == 0 || result.sequence < open.revision)
        return resume(open, call_step::create_get_from_leader, leader_get(key_of(open)), result);
      return continue_create(open, result);
    case call_step::create_get_from_leader:
      read_encoded_entry(result, decoded_);
      return continue_create(open, result);
  }
  return true;
}

bool store_calls::continue_create(call& open, outcome& result) {
  if (result.status == WIREBIRD_NOT_FOUND)
    return resume(open, call_step::store, entry(key_of(open), open.value, result.sequence), result);
  if (result.status == WIREBIRD_OK)
    result.fail(WIREBIRD_CONFLICT, "the key has a value", jetstream_error::wrong_sequence);
  return true;
}

bool store_calls::resume(call& open, call_step step, const protocol::message_view& request,
                         outcome& result) {
  result.reset(result.tag, {});
  try {
    const wirebird_status status = calls_.resume(open, step, request);
    if (status == WIREBIRD_OK) return false;
    if (status == WIREBIRD_FULL)
      result.fail(status, "the send buffer was full before the next step of the call");
    else
      result.fail(WIREBIRD_UNKNOWN, "the connection has ended before the next step of the call");
  } catch (const failure& why) {
    result.fail(WIREBIRD_INVALID, why.what());
  }
  return true;
}

}  // namespace wirebird::client
