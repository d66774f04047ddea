#pragma once

#include "dataplane/base/bytes.hh"

#include <cstdint>

namespace wirebird::s2 {

/// returns: the CRC-32C of `bytes`, masked as Snappy's framing format prescribes.
[[nodiscard]] std::uint32_t frame_checksum(byte_view bytes) noexcept;

}  // namespace wirebird::s2
