#pragma once

#include "control/config/rows/option.hh"

#include <span>

namespace wirebird::config {

[[nodiscard]] std::span<const option> ocsp_rows() noexcept;

[[nodiscard]] ocsp_peer_options read_ocsp_peer(reading&, const entry&);
[[nodiscard]] value ocsp_peer_value(const ocsp_peer_options&);

/// Checks the blocks `tls` once all listeners are known.
void settle_ocsp(reading&);

}  // namespace wirebird::config
