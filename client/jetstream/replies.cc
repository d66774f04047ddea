#include "client/jetstream/replies.hh"

#include "client/reply_inbox.hh"
#include "protocol/base64.hh"
#include "protocol/headers.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>

namespace wirebird::client {

namespace {

using protocol::json_member;

constexpr int status_ok = 200, status_not_found = 404, first_server_status = 500;

int to_code(std::uint64_t number) noexcept {
  return static_cast<int>(std::min<std::uint64_t>(number, INT_MAX));
}

void fail_as_foreign(outcome& result) {
  result.fail(WIREBIRD_REFUSED, "the reply is not from JetStream");
}

/// Reads a reply of JetStream with up to two further members. returns: whether it is a success.
bool read_with(outcome& result, json_member first = {}, json_member second = {}) {
  read_reply(result);
  if (result.status != WIREBIRD_OK) return false;
  std::uint64_t status = 0, code = 0;
  const std::array<json_member, 3> parts{
      {{"code", &status}, {"err_code", &code}, {"description", &result.reason}}};
  const protocol::json_members error{parts};
  const std::array<json_member, 3> members{{{"error", &error}, first, second}};
  const std::size_t count = first.key.empty() ? 1 : second.key.empty() ? 2 : 3;
  if (!protocol::read_json_object(result.message.body, std::span(members).first(count))) {
    fail_as_foreign(result);
  } else if (status != 0 || code != 0 || !result.reason.empty()) {
    result.error_code = to_code(code != 0 ? code : status);
    result.is_temporary = status >= first_server_status;
    const bool is_conflict = result.error_code == jetstream_error::wrong_sequence ||
                             result.error_code == jetstream_error::wrong_sequence_in_cluster;
    result.status = is_conflict ? WIREBIRD_CONFLICT : WIREBIRD_REFUSED;
  }
  if (result.status != WIREBIRD_OK) result.sequence = 0;
  return result.status == WIREBIRD_OK;
}

void fail_as_missing(outcome& result) {
  result.fail(WIREBIRD_NOT_FOUND, "the key has no value", jetstream_error::no_message);
  result.message.body = {};
}

void check_entry(outcome& result) {
  if (result.sequence == 0) return fail_as_foreign(result);
  if (is_deletion(result.message.headers)) fail_as_missing(result);
}

/// Reads the acknowledgement of a new message as servers spell it, in a tenth of the time of the
/// general reader. returns: the sequence, or 0 for any other text.
std::uint64_t sequence_in_plain_ack(std::string_view body) noexcept {
  constexpr std::string_view start = R"({"stream":")", middle = R"(","seq":)";
  if (!body.starts_with(start) || !body.ends_with('}')) return 0;
  body.remove_prefix(std::min(body.find('"', start.size()), body.size()));
  if (!body.starts_with(middle)) return 0;
  std::uint64_t sequence = 0;
  const char* const end = std::from_chars(body.begin() + middle.size(), body.end(), sequence).ptr;
  return end + 1 == body.end() ? sequence : 0;
}

}  // namespace

std::uint64_t number_in(std::string_view text) noexcept {
  std::uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

int status_in(std::string_view headers) noexcept {
  return headers.empty() ? 0 : to_code(number_in(protocol::headers(headers).status()));
}

std::string_view header_in(std::string_view headers, std::string_view name) noexcept {
  for (const auto& each : protocol::headers(headers))
    if (each.name == name) return each.value.empty() ? "" : each.value;
  return {};
}

void read_reply(outcome& result) {
  const std::string_view headers = result.message.headers;
  if (headers.empty()) return;
  if (const int status = status_in(headers); status != 0 && status != status_ok) {
    if (means_no_responders(result.message))
      return result.fail(WIREBIRD_NO_RESPONDERS, "the subject has no subscription", status);
    const std::string_view text = protocol::headers(headers).description();
    result.is_temporary = status >= first_server_status;
    return result.fail(WIREBIRD_REFUSED, text.empty() ? "the reply is a status" : text, status);
  }
  const std::string_view text = header_in(headers, "Nats-Service-Error");
  const std::string_view code = header_in(headers, "Nats-Service-Error-Code");
  if (text.data() != nullptr || code.data() != nullptr)
    result.fail(WIREBIRD_REFUSED, text.empty() ? "the service reports an error" : text,
                to_code(number_in(code)));
}

void read_api_reply(outcome& result) {
  // Some calls of the API have an empty reply.
  if (result.message.body.empty()) return read_reply(result);
  read_with(result);
}

void read_publish_ack(outcome& result) {
  if (result.message.headers.empty()) result.sequence = sequence_in_plain_ack(result.message.body);
  if (result.sequence == 0 &&
      read_with(result, {"seq", &result.sequence}, {"duplicate", &result.is_duplicate}) &&
      result.sequence == 0)
    fail_as_foreign(result);
}

void read_direct_entry(outcome& result) {
  const std::string_view headers = result.message.headers;
  const int status = status_in(headers);
  if (status == status_not_found) return fail_as_missing(result);
  // The other headers are the stored ones, so they cannot report the error of a service.
  if (status != 0) read_reply(result);
  if (result.status != WIREBIRD_OK) return;
  // The server appends its headers, and a republished message has earlier ones of the same names.
  for (const auto& each : protocol::headers(headers))
    if (each.name == "Nats-Sequence") result.sequence = number_in(each.value);
  check_entry(result);
}

void read_encoded_entry(outcome& result, std::string& decoded) {
  std::string headers, data;
  const std::array<json_member, 3> parts{
      {{"seq", &result.sequence}, {"hdrs", &headers}, {"data", &data}}};
  const protocol::json_members message{parts};
  if (!read_with(result, {"message", &message})) {
    if (result.error_code == jetstream_error::no_message) fail_as_missing(result);
    return;
  }
  const auto block = protocol::from_base64(headers), value = protocol::from_base64(data);
  if (!block || !value) return fail_as_foreign(result);
  const std::string_view both = decoded.assign(*block).append(*value);
  result.message.headers = both.substr(0, block->size());
  result.message.body = both.substr(block->size());
  check_entry(result);
}

bool is_deletion(std::string_view headers) noexcept {
  for (const auto& [name, value] : protocol::headers(headers))
    if ((name == "KV-Operation" && (value == "DEL" || value == "PURGE")) ||
        name == "Nats-Marker-Reason")
      return true;
  return false;
}

std::optional<delivery> read_delivery(std::string_view reply) noexcept {
  // $JS.ACK.STREAM.CONSUMER and five numbers. The longer form has a domain and the hash of an
  // account in front of STREAM, and may have further tokens at its end.
  constexpr std::string_view start = "$JS.ACK.";
  constexpr std::size_t short_size = 7, long_size = 9;
  if (!reply.starts_with(start)) return std::nullopt;
  std::array<std::string_view, long_size> all;
  std::size_t count = 0;
  for (const std::string_view token : protocol::tokens(reply.substr(start.size())))
    if (count < all.size()) all[count++] = token;
  if (count != short_size && count != long_size) return std::nullopt;
  const std::string_view* const token = &all[count - short_size];
  const delivery found{.stream = token[0],
                       .consumer = token[1],
                       .attempts = number_in(token[2]),
                       .sequence = number_in(token[3]),
                       .consumer_sequence = number_in(token[4]),
                       .time_ns = number_in(token[5]),
                       .pending = number_in(token[6])};
  return found.sequence != 0 ? std::optional(found) : std::nullopt;
}

}  // namespace wirebird::client
