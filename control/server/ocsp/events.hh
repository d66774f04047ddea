#pragma once

#include "control/server/ocsp/reports.hh"
#include "control/server/workers/message_sender.hh"
#include "protocol/server_info.hh"

namespace wirebird::agent::ocsp {

/// Publishes `$SYS.SERVER.ID.OCSP.PEER.LINK.INVALID` and `$SYS.SERVER.ID.OCSP.PEER.CONN.REJECT`.
void publish_rejection(const rejection&, const protocol::server_info&, message_sender&);

}  // namespace wirebird::agent::ocsp
