#pragma once

#include "dataplane/broker/message/message_builder.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

class subscriber;

/// The error is smaller than this, and no link needs to check a smaller message.
inline constexpr std::uint32_t oversized_reply_bytes_min = 8 * 1024;

/// returns: the payload that says that a reply exceeds this limit; empty unless `front` is the
/// beginning of a server's reply to a `$SYS` request.
[[nodiscard]] std::string oversized_reply_error(std::string_view front, std::string_view limit);

/// A server's reply to a `$SYS` request may exceed `max_payload`, and only the worker that writes
/// it knows whether it would close the receiver. `peer_bytes_max`: what a link's peer accepts.
/// returns: the error that replaces such a reply; nothing for any other message.
[[nodiscard]] std::optional<publication> error_for_oversized_reply(
    const publication&, subscriber& receiver, message_builder&,
    std::uint32_t peer_bytes_max = UINT32_MAX);

}  // namespace wirebird::broker
