#pragma once

#include <string>
#include <string_view>

/// Reads and edits the header `Nats-Request-Info`, by which a server names a requester.
namespace wirebird::protocol {

/// Whether `Nats-Request-Info` occurs in the text, in any case and at any place, because
/// nats-server 2.9 finds the name anywhere in a header block.
[[nodiscard]] bool mentions_request_info(std::string_view text) noexcept;

/// Appends a well-formed header block with the lines of `block` that do not mention
/// `Nats-Request-Info`.
void append_without_request_info(std::string& out, std::string_view block);

/// The same, with a `Nats-Request-Info` of this value as its last header.
void append_request_headers(std::string& out, std::string_view block, std::string_view info_json);
/// returns: the `acc` of the block's `Nats-Request-Info` in JSON, with its quotes; empty if absent.
[[nodiscard]] std::string_view requester_account(std::string_view block) noexcept;
/// returns: the block with this account in the `acc` of its `Nats-Request-Info`, if it has one.
[[nodiscard]] std::string with_requester_account(std::string_view block, std::string_view account);

}  // namespace wirebird::protocol
