#pragma once

#include "protocol/commit_messages.hh"

#include <cstdint>
#include <optional>
#include <string_view>

/// Reads from a message of the storage engine what it says about the store. These functions
/// allocate nothing, and accept any bytes.
namespace wirebird::engine {

enum class claim_kind : std::uint8_t {
  /// It promises that a publish is stored. It always waits, and a failed sync drops it.
  publish_ack,
  /// It is the response to an API call, or an error. It always waits, and passes a failed sync.
  response,
  /// It shows a stored message, and waits only if that one may not be on the disk yet.
  read,
  /// A Raft leader sends entries or a heartbeat. This waits like a read, and a failed sync drops
  /// it.
  log_entries,
  /// A Raft member confirms entries, or takes part in an election. The same rules apply.
  log_response,
};

/// The views lie in the message.
struct storage_claim {
  claim_kind kind = claim_kind::response;
  protocol::commit_scope scope = protocol::commit_scope::names;
  std::string_view name{};     ///< of the stream or the Raft group
  std::uint64_t sequence = 0;  ///< in the stream or the log; 0 if the message has none
  std::uint64_t term = 0;      ///< of Raft, if there is a sequence
  bool is_first_delivery = false;
};

/// returns: nothing unless this is the reply subject of a consumer's delivery.
[[nodiscard]] std::optional<storage_claim> claim_of_delivery(std::string_view reply) noexcept;
/// returns: nothing unless these are the headers of a direct get or of a republished message.
[[nodiscard]] std::optional<storage_claim> claim_of_headers(std::string_view headers) noexcept;
/// returns: nothing unless this acknowledges or refuses a publish, or concludes a restore.
[[nodiscard]] std::optional<storage_claim> claim_of_payload(std::string_view payload) noexcept;

/// `call`: the subject of a request without `$JS.API.`.
/// returns: the claim of its response, or nothing if the call names no stream. The claim of
/// `ACCOUNT.PURGE` has the account as its name.
[[nodiscard]] std::optional<storage_claim> claim_of_call(std::string_view call) noexcept;
/// returns: the sequence number in a response to `STREAM.MSG.GET`.
[[nodiscard]] std::uint64_t sequence_of_get(std::string_view response) noexcept;

inline constexpr std::string_view raft_prefix = "$NRG.";

/// requires: protocol::raft_group_of() knows the subject.
[[nodiscard]] storage_claim claim_of_raft_request(std::string_view subject,
                                                  std::string_view payload) noexcept;
[[nodiscard]] storage_claim claim_of_raft_response(std::string_view group,
                                                   std::string_view payload) noexcept;

}  // namespace wirebird::engine
