#include "dataplane/proxy/trusted_senders.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::proxy {

namespace {

bool contains(const interface_address& network, const ip_address& address) noexcept {
  if (network.address.is_v4() != address.is_v4()) return false;
  constexpr unsigned bits_before_v4 = 96;
  const unsigned bits = network.prefix_length + (address.is_v4() ? bits_before_v4 : 0U);
  const unsigned whole = bits / 8;
  const auto& octets = network.address.octets;
  if (!std::equal(octets.begin(), octets.begin() + whole, address.octets.begin())) return false;
  return bits % 8 == 0 || (octets[whole] ^ address.octets[whole]) >> (8 - bits % 8) == 0;
}

}  // namespace

trusted_senders::trusted_senders(std::span<const std::string> networks)
    : has_all_(networks.empty()) {
  for (const std::string& text : networks) {
    if (const auto network = parse_interface_address(text))
      networks_.push_back(*network);
    else if (const auto host = parse_ip(text))
      networks_.push_back({*host, static_cast<std::uint8_t>(host->is_v4() ? 32 : 128)});
  }
}

bool trusted_senders::has(const ip_address& address) const noexcept {
  return has_all_ || std::ranges::any_of(networks_, [&address](const interface_address& network) {
           return contains(network, address);
         });
}

}  // namespace wirebird::proxy
