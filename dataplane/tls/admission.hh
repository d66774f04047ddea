#pragma once

#include "dataplane/stream/tls_facts.hh"
#include "dataplane/tls/settings.hh"

#include <string_view>

namespace wirebird::tls {

/// Judges a peer by pins and, if we accepted it, by names: after its handshake, and again after a
/// reload. `shown`: null if it has shown no certificate. returns: why it must go, or an empty text.
[[nodiscard]] std::string_view objection_to(const stream::peer_certificate* shown, const settings&,
                                            bool was_dialled);

}  // namespace wirebird::tls
