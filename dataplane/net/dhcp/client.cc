#include "dataplane/net/dhcp/client.hh"

#include <algorithm>
#include <bit>

namespace wirebird::net {

namespace {

/// RFC 2131 4.1 begins with 4 s. A NIC often loses the first message while its link comes up, and
/// the server cannot start until it has an answer.
constexpr duration dhcp_timeout_first = std::chrono::seconds(1);
constexpr unsigned dhcp_doublings_max = 4;
/// Requests for an offer, or after the link has returned. They span 31 s, which is as long as a
/// switch with the spanning tree protocol blocks a new port.
constexpr unsigned dhcp_attempts_max = 5;
/// RFC 2131 4.4.5.
constexpr duration dhcp_extension_timeout_min = std::chrono::seconds(60);
/// The datagram that every host must accept (RFC 1122 3.3.2).
constexpr std::uint32_t dhcp_mtu_min = 576;

/// Without a mask, the class of the address decides. returns: nothing for a mask with gaps.
std::optional<std::uint8_t> prefix_length_of(const dhcp_reply& reply) noexcept {
  if (reply.mask == 0)
    return static_cast<std::uint8_t>(8 * std::min(std::countl_one(reply.address) + 1, 3));
  const int length = std::countl_one(reply.mask);
  if (length != std::popcount(reply.mask)) return std::nullopt;
  return static_cast<std::uint8_t>(length);
}

/// `start`: when the request was sent. returns: nothing if no host could use the lease.
std::optional<dhcp_lease> lease_in(const dhcp_reply& reply, instant start) noexcept {
  const auto prefix_length = prefix_length_of(reply);
  const duration length = std::chrono::seconds(reply.lease_seconds);
  if (!prefix_length || length < dhcp_client::lease_min) return std::nullopt;
  const ipv4_network network(reply.address, *prefix_length);
  const auto is_other_host = [&](ipv4_address address) {
    return address != reply.address && network.is_host(address);
  };
  if (!network.is_host(reply.address) || !is_other_host(reply.server)) return std::nullopt;
  dhcp_routes routes{.is_incomplete = reply.routes.is_incomplete};
  for (dhcp_routes::route route : reply.routes.all()) {
    // Some servers name the client itself as the router of a network on the link.
    if (route.router == reply.address) route.router = 0;
    if (route.router == 0 || is_other_host(route.router))
      routes.entries[routes.count++] = route;
    else
      routes.is_incomplete = true;
  }

  // The defaults are seven eighths and half of the lease (RFC 2131, 4.4.5).
  duration rebinding = std::chrono::seconds(reply.rebinding_seconds);
  if (rebinding == duration::zero() || rebinding >= length) rebinding = length - length / 8;
  duration renewal = std::chrono::seconds(reply.renewal_seconds);
  if (renewal == duration::zero() || renewal > rebinding) renewal = std::min(length / 2, rebinding);
  return dhcp_lease{.terms = {.address = reply.address,
                              .prefix_length = *prefix_length,
                              .gateway = is_other_host(reply.router) ? reply.router : 0,
                              .mtu = reply.mtu >= dhcp_mtu_min ? reply.mtu : 0,
                              .routes = routes},
                    .server = reply.server,
                    .name_servers = reply.name_servers,
                    .length = length,
                    .renews_at = start + renewal,
                    .rebinds_at = start + rebinding,
                    .ends_at = start + length};
}

}  // namespace

dhcp_client::dhcp_client(const mac_address& mac, const siphash_key& secret, instant now) noexcept
    : mac_(mac), secret_(secret) {
  begin(dhcp_state::selecting, now);
}

std::uint64_t dhcp_client::next_random() noexcept {
  return siphash(secret_, std::bit_cast<std::array<std::uint8_t, 8>>(random_count_++));
}

void dhcp_client::begin(dhcp_state state, instant at) noexcept {
  state_ = state;
  transaction_ = static_cast<std::uint32_t>(next_random());
  attempts_ = 0;
  began_at_ = send_at_ = std::max(at, sent_at_ + dhcp_timeout_first);
}

bool dhcp_client::on_reply(const dhcp_reply& reply, instant now) noexcept {
  if (attempts_ == 0 || reply.transaction != transaction_ || reply.client != mac_) return false;
  const auto offered = lease_in(reply, sent_at_);
  if (state_ == dhcp_state::selecting) {
    if (reply.type != dhcp_type::offer || !offered) return false;
    lease_ = *offered;
    state_ = dhcp_state::requesting;
    attempts_ = 0;
    send_at_ = now;
    return true;
  }
  const bool asks_one_server = state_ == dhcp_state::requesting || state_ == dhcp_state::renewing;
  if (asks_one_server && reply.server != lease_.server) return false;
  if (reply.type == dhcp_type::nak) {
    begin(has_lease() ? dhcp_state::refused : dhcp_state::selecting, now);
    return true;
  }
  if (reply.type != dhcp_type::ack || !offered || reply.address != lease_.terms.address)
    return false;
  lease_ = *offered;
  begin(dhcp_state::bound, now);
  return true;
}

void dhcp_client::on_link_up(instant now) noexcept {
  if (has_lease()) begin(dhcp_state::rebooting, now);
}

void dhcp_client::follow_timers(instant now) noexcept {
  if (has_lease() && now >= lease_.ends_at) return begin(dhcp_state::expired, now);
  const bool gives_up = now >= send_at_ && attempts_ >= dhcp_attempts_max;
  if (state_ == dhcp_state::requesting && gives_up) begin(dhcp_state::selecting, now);
  if (state_ == dhcp_state::rebooting && gives_up) begin(dhcp_state::bound, now);
  if (state_ == dhcp_state::bound && now >= lease_.renews_at) begin(dhcp_state::renewing, now);
  if (state_ == dhcp_state::renewing && now >= lease_.rebinds_at) begin(dhcp_state::rebinding, now);
}

duration dhcp_client::retransmission_timeout(instant now) noexcept {
  if (state_ == dhcp_state::renewing || state_ == dhcp_state::rebinding) {
    const instant end = state_ == dhcp_state::renewing ? lease_.rebinds_at : lease_.ends_at;
    // A short lease would get a single attempt with the minimum of the RFC.
    return std::max((end - now) / 2,
                    std::clamp(lease_.length / 32, dhcp_timeout_first, dhcp_extension_timeout_min));
  }
  const duration timeout = dhcp_timeout_first * (1U << std::min(attempts_, dhcp_doublings_max));
  // Machines that were switched on together must not retry together.
  return timeout + timeout / 1024 * static_cast<std::uint8_t>(next_random());
}

std::optional<dhcp_request> dhcp_client::poll(instant now) noexcept {
  follow_timers(now);
  if (state_ == dhcp_state::bound || state_ >= dhcp_state::refused || now < send_at_)
    return std::nullopt;
  sent_at_ = now;
  send_at_ = now + retransmission_timeout(now);
  ++attempts_;
  const auto elapsed = std::chrono::duration_cast<std::chrono::seconds>(now - began_at_).count();
  dhcp_request request{
      .type = state_ == dhcp_state::selecting ? dhcp_type::discover : dhcp_type::request,
      .transaction = transaction_,
      .seconds = static_cast<std::uint16_t>(std::min<std::int64_t>(elapsed, UINT16_MAX)),
      .client = mac_};
  // RFC 2131, table 4.
  if (state_ == dhcp_state::requesting) request.server = lease_.server;
  if (state_ == dhcp_state::requesting || state_ == dhcp_state::rebooting)
    request.requested = lease_.terms.address;
  if (state_ == dhcp_state::renewing || state_ == dhcp_state::rebinding)
    request.address = lease_.terms.address;
  if (state_ == dhcp_state::renewing) request.destination = lease_.server;
  return request;
}

instant dhcp_client::deadline() const noexcept {
  switch (state_) {
    case dhcp_state::selecting:
    case dhcp_state::requesting: return send_at_;
    case dhcp_state::bound: return lease_.renews_at;
    case dhcp_state::renewing: return std::min(send_at_, lease_.rebinds_at);
    case dhcp_state::rebinding:
    case dhcp_state::rebooting: return std::min(send_at_, lease_.ends_at);
    case dhcp_state::refused:
    case dhcp_state::expired: break;
  }
  return never;
}

}  // namespace wirebird::net
