#include "dataplane/net/dhcp/client.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>

// Any reply, as an IPv4 packet and as the message alone, to a client in every state: no read leaves
// the input, a lease is always usable, and the client never floods. Input: an IPv4 packet with a
// header of 20 bytes.
namespace {

using namespace wirebird;

void require(bool holds) {
  if (!holds) std::abort();
}

void check_lease(const net::dhcp_lease& lease) {
  const net::lease_terms& terms = lease.terms;
  require(terms.prefix_length >= 1 && terms.prefix_length <= 32);
  const net::ipv4_network network(terms.address, terms.prefix_length);
  require(network.is_host(terms.address) && terms.gateway != terms.address);
  require(terms.gateway == 0 || network.is_host(terms.gateway));
  for (const net::dhcp_routes::route& each : terms.routes.all())
    require(each.prefix_length <= 32 && (each.router == 0 || network.is_host(each.router)));
  require(terms.mtu == 0 || terms.mtu >= 576);
  require(lease.renews_at <= lease.rebinds_at && lease.rebinds_at < lease.ends_at);
}

/// The reply answers every request: as an offer, as an ACK, and then as what it is.
void converse(net::dhcp_reply reply) {
  const net::dhcp_type own_type = reply.type;
  const instant start{std::chrono::hours(1)};
  instant now = start;
  net::dhcp_client client(reply.client, {1, 2}, now);
  // A worker's clock covers 292 years, and a lease may last 136.
  for (std::int64_t sent = 0; sent < 12 && client.deadline() - start < std::chrono::years(100);) {
    now = std::max(now, client.deadline());
    const auto request = client.poll(now);
    require(client.deadline() > now);
    if (!request) continue;
    require(++sent <= 2 * ((now - start) / std::chrono::seconds(1) + 1));
    reply.transaction = request->transaction;
    reply.type = sent == 1 ? net::dhcp_type::offer : sent == 2 ? net::dhcp_type::ack : own_type;
    if (client.on_reply(reply, now) && client.state() == net::dhcp_state::bound)
      check_lease(client.lease());
    if (sent == 5) client.on_link_up(now);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const byte_view input(data, size);
  if (const auto packet = net::ipv4_view::of(input); packet && net::is_for_dhcp_client(*packet))
    for (const bool is_verified : {false, true})
      if (const auto reply = net::parse_dhcp_reply(*packet, {.checksums_verified = is_verified}))
        converse(*reply);
  constexpr std::size_t headers_bytes = 28;
  if (const auto reply = net::parse_dhcp_reply(input.subspan(std::min(size, headers_bytes))))
    converse(*reply);
  return 0;
}
