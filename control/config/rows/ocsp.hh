#pragma once

#include "control/config/rows/row.hh"

namespace wirebird::config {

[[nodiscard]] ocsp_peer_options read_ocsp_peer(reading&, const entry&);
extern const block_of<ocsp_peer_options> ocsp_peer_fields;

/// Checks the blocks `tls` once all listeners are known.
void settle_ocsp(reading&);

}  // namespace wirebird::config
