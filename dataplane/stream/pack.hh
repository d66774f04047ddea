#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/slice_queue.hh"

#include <cstdint>

namespace wirebird::stream {

/// Moves an unread rest to blocks of its own size when it pins more than twice what it needs, so
/// that a paused session does not hold 64 KiB for its last few bytes.
enum class pack_result : std::uint8_t { lean, packed, arena_dry };
[[nodiscard]] pack_result pack(slice_queue& unread, arena& memory);

}  // namespace wirebird::stream
