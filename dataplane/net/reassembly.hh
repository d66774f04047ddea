#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/net/counters.hh"
#include "dataplane/net/limits.hh"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::net {

/// What the fragments of one packet have in common (RFC 791 3.2, RFC 8200 4.5).
struct fragment_key {
  std::uint32_t identification = 0;
  std::uint8_t protocol = 0;
  ip_address source;
  ip_address destination;

  friend bool operator==(const fragment_key&, const fragment_key&) = default;
};

struct fragment {
  fragment_key key;
  std::uint32_t offset = 0;  ///< bytes
  bool is_last = false;
  byte_view bytes;
  bool is_marked = false;  ///< with ECN's congestion mark
};

struct reassembled {
  byte_view payload;
  bool is_marked = false;  ///< one of its fragments was (RFC 3168 5.3)
};

/// Puts the fragments of IPv4 and IPv6 packets together, in memory of its own: it keeps no frame.
///
/// Each new packet takes the next of a fixed number of places, in a circle. So a packet that has
/// lost a fragment is gone long before its identification comes again (RFC 4963). Fragments that
/// contradict each other drop their packet (RFC 5722). Part of a link, on its worker.
class reassembly {
 public:
  /// `bytes_max`: no larger payload is taken; at most reassembled_bytes_max. `counts` outlives it.
  reassembly(std::size_t places, std::uint32_t bytes_max, counters& counts);

  /// returns: the payload of the packet that this fragment completes, valid until the next call.
  /// Else no bytes; then the fragment is counted as kept or refused.
  [[nodiscard]] reassembled add(const fragment&, instant now) noexcept;

 private:
  /// Offsets count in these.
  static constexpr std::size_t block_bytes = 8;
  using block_set = std::bitset<reassembled_bytes_max / block_bytes + 1>;

  struct partial_packet {
    /// returns: false when the fragment contradicts those that came before.
    [[nodiscard]] bool take(const fragment&) noexcept;

    fragment_key key;
    instant since{};
    std::size_t received = 0;  ///< bytes; 0: the place is free
    std::size_t end = 0;       ///< behind the highest byte so far
    bool has_last = false;
    bool is_marked = false;
    block_set blocks;
    std::unique_ptr<std::uint8_t[]> bytes;  ///< not initialised, so unused pages cost nothing
  };

  [[nodiscard]] partial_packet& place_of(const fragment_key&, instant now) noexcept;

  counters& counts_;
  std::uint32_t bytes_max_;
  std::vector<partial_packet> packets_;
  std::size_t newest_ = 0;
};

}  // namespace wirebird::net
