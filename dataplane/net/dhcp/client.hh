#pragma once

#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/net/dhcp/message.hh"

#include <array>
#include <cstdint>
#include <optional>

namespace wirebird::net {

/// What a lease says about the network. A value of 0 was not given, or was unusable.
struct lease_terms {
  ipv4_address address = 0;
  std::uint8_t prefix_length = 0;
  ipv4_address gateway = 0;
  std::uint32_t mtu = 0;
  dhcp_routes routes{};

  friend bool operator==(const lease_terms&, const lease_terms&) = default;
};

struct dhcp_lease {
  lease_terms terms;
  ipv4_address server = 0;
  std::array<ipv4_address, 2> name_servers{};
  duration length{};
  instant renews_at = never;   ///< T1
  instant rebinds_at = never;  ///< T2
  instant ends_at = never;
};

/// The states of RFC 2131, figure 5. The last two are final: a server's address cannot change while
/// it runs.
enum class dhcp_state : std::uint8_t {
  selecting,
  requesting,
  bound,
  renewing,
  rebinding,
  rebooting,  ///< the link has returned, perhaps on another network
  refused,    ///< a NAK has ended the lease
  expired,
};

/// Obtains and extends one lease. It does no I/O: replies go in through on_reply(), and requests
/// come out of poll(). No reply can make it send more than two messages a second. One thread at a
/// time; a copy continues where the original was.
class dhcp_client {
 public:
  /// Shorter leases are ignored, because renewing them would flood the network.
  static constexpr duration lease_min = std::chrono::seconds(4);

  /// `secret` makes the transaction IDs unpredictable.
  dhcp_client(const mac_address& mac, const siphash_key& secret, instant now) noexcept;

  /// returns: whether the reply was a valid answer to the present request. Others change nothing.
  [[nodiscard]] bool on_reply(const dhcp_reply&, instant now) noexcept;
  /// Asks whether the lease is valid on this network. Without an answer it stays in use
  /// (RFC 2131 3.7).
  void on_link_up(instant now) noexcept;
  /// returns: the message to send now, if any.
  [[nodiscard]] std::optional<dhcp_request> poll(instant now) noexcept;
  /// When poll() next has work.
  [[nodiscard]] instant deadline() const noexcept;

  [[nodiscard]] dhcp_state state() const noexcept { return state_; }
  /// requires: the state has been `bound`.
  [[nodiscard]] const dhcp_lease& lease() const noexcept { return lease_; }

 private:
  [[nodiscard]] bool has_lease() const noexcept {
    return state_ >= dhcp_state::bound && state_ < dhcp_state::refused;
  }
  /// Begins a new transaction, whose first message is due at `at`.
  void begin(dhcp_state, instant at) noexcept;
  void follow_timers(instant now) noexcept;
  [[nodiscard]] duration retransmission_timeout(instant now) noexcept;
  [[nodiscard]] std::uint64_t next_random() noexcept;

  mac_address mac_;
  siphash_key secret_;
  std::uint64_t random_count_ = 0;
  dhcp_state state_ = dhcp_state::selecting;
  dhcp_lease lease_;  ///< while requesting, the offer
  std::uint32_t transaction_ = 0;
  unsigned attempts_ = 0;  ///< messages sent in this state
  instant began_at_;
  instant sent_at_ = instant::min();
  instant send_at_;
};

}  // namespace wirebird::net
