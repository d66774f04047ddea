#pragma once

#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/leaf_census.hh"
#include "dataplane/broker/subjects/link_peer.hh"

#include <string_view>

/// Keeps the rescue of a queue message from reaching further than the original message could, and
/// from delaying other traffic.
///
/// A message that returns through a leaf connection looks as if it had been published behind that
/// connection. Its line names neither the link nor the account that it came from at first. Only its
/// refusal_marks show that it may have returned, so these functions assume the origin with the
/// smallest reach that the server's connections and the account's rules make possible.
namespace wirebird::broker {

/// Whether a message that a leaf connection has brought must be dropped, because the account's
/// mappings or exports would apply to it for a second time. `queues`: as in its line.
[[nodiscard]] bool would_cross_account_again(const publication&, std::string_view queues) noexcept;

/// The part of that which concerns exports. It does not look at the marks.
[[nodiscard]] bool would_be_exported_again(const publication&) noexcept;

/// Whether a message can have this subject in this cluster although the account maps it.
[[nodiscard]] bool may_escape_mapping(const publication&);

/// Whether a step of a search (search_trail.hh) would delay the other traffic of this link.
/// requires: an open link of this worker.
[[nodiscard]] bool would_delay_link(const link_peer&, const publication&) noexcept;

/// Whether a message that is being passed on without a trail may take this link.
/// requires: an open link of this worker.
[[nodiscard]] bool may_rescue_over(const link_peer&, const publication&,
                                   const leaf_census&) noexcept;

}  // namespace wirebird::broker
