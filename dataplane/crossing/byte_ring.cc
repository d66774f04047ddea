#include "dataplane/crossing/byte_ring.hh"

#include "dataplane/base/check.hh"

namespace wirebird::crossing {

byte_ring::byte_ring(std::size_t bytes)
    : capacity_(bytes),
      memory_(std::make_unique_for_overwrite<std::uint64_t[]>(bytes / 8)),
      bytes_(reinterpret_cast<std::uint8_t*>(memory_.get())) {
  check(bytes >= 64 && (bytes & (bytes - 1)) == 0, "a ring's size is a power of two");
  static_assert(sizeof(record_head) == head_bytes);
}

}  // namespace wirebird::crossing
