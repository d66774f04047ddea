#pragma once

#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/link_peer.hh"
#include "dataplane/broker/types/link_class.hh"

#include <cstdint>
#include <string_view>

/// Which servers a message may still reach, and how far it has come.
namespace wirebird::broker {

/// Applies the rules of link_class.hh. In addition, no message returns to its origin.
[[nodiscard]] inline bool may_reach(const link_peer& peer, const publication& message) noexcept {
  const publisher_ref& from = message.from;
  return contains(message.receivers(), peer.of) && !(peer.is_import && from.is_imported) &&
         (from.link == nullptr || peer.origin == 0 || from.link->origin != peer.origin);
}

/// returns: destination::passes, which is how often a line repeats the name of its first group
/// (protocol/route/README.md).
[[nodiscard]] std::uint8_t passes_in(std::string_view queues) noexcept;

}  // namespace wirebird::broker
