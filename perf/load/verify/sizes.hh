// The payload sizes at which a NIC, its driver or a TCP stack may take another path.
#pragma once

#include <cstddef>
#include <vector>

namespace wirebird::load {

/// returns: in ascending order, every small size, and those at which the payload, its PUB or its
/// MSG ends within one byte of a boundary of segments, buffers or TSO.
/// `subject_bytes`: the length of the subject. `mtu`: one besides the usual ones.
[[nodiscard]] std::vector<std::size_t> boundary_sizes(std::size_t subject_bytes, std::size_t mtu,
                                                      std::size_t size_max);

}  // namespace wirebird::load
