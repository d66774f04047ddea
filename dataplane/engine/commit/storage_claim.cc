#include "dataplane/engine/commit/storage_claim.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>

namespace wirebird::engine {

namespace {

using protocol::commit_scope;

/// Removes the prefix. returns: whether the text had it.
bool skip_prefix(std::string_view& text, std::string_view prefix) noexcept {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::string_view take_subject_token(std::string_view& subject) noexcept {
  const std::string_view token = subject.substr(0, subject.find('.'));
  subject.remove_prefix(std::min(token.size() + 1, subject.size()));
  return token;
}

/// returns: 0 unless the text begins with a number.
std::uint64_t leading_number(std::string_view text) noexcept {
  std::uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

/// returns: what follows the key at this position; an empty text for `npos`.
std::string_view text_behind(std::string_view text, std::size_t at, std::string_view key) noexcept {
  return at == text.npos ? std::string_view() : text.substr(at + key.size());
}

std::uint64_t sequence_in_json(std::string_view json) noexcept {
  constexpr std::string_view key = R"("seq":)";
  return leading_number(text_behind(json, json.find(key), key));
}

/// `rest`: begins behind the opening quote of the stream's name.
storage_claim claim_of_named_ack(claim_kind kind, std::string_view rest) noexcept {
  const std::string_view name = rest.substr(0, rest.find('"'));
  if (name.contains('\\')) return {kind, commit_scope::account};  // the name has an escape
  return {kind, commit_scope::stream, name, sequence_in_json(rest.substr(name.size()))};
}

std::uint64_t raft_number(std::string_view bytes) noexcept {
  std::uint64_t number = 0;
  for (std::size_t i = bytes.size(); i-- > 0;)
    number = number << 8U | static_cast<std::uint8_t>(bytes[i]);
  return number;
}

}  // namespace

// The tokens are `[DOMAIN.HASH.]STREAM.CONSUMER.COUNT.SEQUENCE.DELIVERY.TIME.PENDING[@SUBJECT]`.
// A name may contain `@` too, so the seventh token has to show which form this is.
std::optional<storage_claim> claim_of_delivery(std::string_view reply) noexcept {
  if (!skip_prefix(reply, "$JS.ACK.")) return std::nullopt;
  std::array<std::string_view, 7> tokens;
  for (std::string_view& each : tokens) each = take_subject_token(reply);
  const std::size_t first = reply.empty() || tokens.back().contains('@') ? 0 : 2;
  return storage_claim{.kind = claim_kind::read,
                       .scope = commit_scope::stream,
                       .name = tokens[first],
                       .sequence = leading_number(tokens[first + 3]),
                       .is_first_delivery = tokens[first + 4] == "1"};
}

// The stored message may have these headers too, but the engine appends its own.
std::optional<storage_claim> claim_of_headers(std::string_view headers) noexcept {
  constexpr std::string_view stream_key = "\nNats-Stream: ";
  constexpr std::string_view sequence_key = "\nNats-Sequence: ";
  const std::string_view rest = text_behind(headers, headers.rfind(stream_key), stream_key);
  if (rest.empty()) return std::nullopt;
  return storage_claim{claim_kind::read, commit_scope::stream, rest.substr(0, rest.find('\r')),
                       leading_number(text_behind(rest, rest.find(sequence_key), sequence_key))};
}

std::optional<storage_claim> claim_of_payload(std::string_view payload) noexcept {
  if (skip_prefix(payload, R"({"stream":")"))
    return claim_of_named_ack(claim_kind::publish_ack, payload);
  // An error may show a sequence number, such as the one that an update of a key has missed.
  if (constexpr std::string_view key = R"(,"stream":")"; payload.starts_with(R"({"error":)"))
    if (const std::size_t at = payload.rfind(key); at != payload.npos)
      return claim_of_named_ack(claim_kind::response, text_behind(payload, at, key));
  // A fast batch is acknowledged without the stream's name.
  if (payload.starts_with(R"({"type":"ack",)"))
    return storage_claim{claim_kind::publish_ack, commit_scope::account};
  if (payload.starts_with(R"({"type":"io.nats.jetstream.api.v1.stream_create_response")"))
    return storage_claim{claim_kind::response, commit_scope::account};
  return std::nullopt;
}

std::optional<storage_claim> claim_of_call(std::string_view call) noexcept {
  if (skip_prefix(call, "ACCOUNT.PURGE."))
    return storage_claim{claim_kind::response, commit_scope::account, call};
  const bool is_for_consumer = skip_prefix(call, "CONSUMER.");
  if (!is_for_consumer && !skip_prefix(call, "STREAM.")) return std::nullopt;
  std::string_view verb = take_subject_token(call);
  if (verb == "MSG" || verb == "DURABLE") verb = take_subject_token(call);
  if (call.empty() || verb == "LEADER" || verb == "PEER" || verb == "NEXT") return std::nullopt;
  return storage_claim{verb == "GET" ? claim_kind::read : claim_kind::response,
                       is_for_consumer ? commit_scope::consumers : commit_scope::stream,
                       take_subject_token(call)};
}

// Only the subject precedes that key, and JSON escapes the quotes in it.
std::uint64_t sequence_of_get(std::string_view response) noexcept {
  return sequence_in_json(response);
}

// Entries begin with the leader's ID, the term, the commit index, and the previous term and index,
// each in 8 bytes. Their number follows in 2 bytes. All entries of one message share one index.
storage_claim claim_of_raft_request(std::string_view subject, std::string_view payload) noexcept {
  const std::string_view group = protocol::raft_group_of(subject);
  if (subject.starts_with("$NRG.V.") || payload.size() < 42)
    return {claim_kind::log_response, commit_scope::log, group};
  const bool has_entries = raft_number(payload.substr(40, 2)) > 0;
  return {claim_kind::log_entries, commit_scope::log, group,
          raft_number(payload.substr(32, 8)) + (has_entries ? 1 : 0),
          raft_number(payload.substr(8, 8))};
}

// A confirmation has the term, the index and the member's ID in 8 bytes each, and then the byte 1.
storage_claim claim_of_raft_response(std::string_view group, std::string_view payload) noexcept {
  if (payload.size() != 25 || payload.back() != 1)
    return {claim_kind::log_response, commit_scope::log, group};
  return {claim_kind::log_response, commit_scope::log, group, raft_number(payload.substr(8, 8)),
          raft_number(payload.substr(0, 8))};
}

}  // namespace wirebird::engine
