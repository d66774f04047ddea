#include "dataplane/net/dhcp/message.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/checksum.hh"
#include "dataplane/net/formats/ethernet.hh"
#include "dataplane/net/transmitter.hh"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace wirebird::net {

namespace {

constexpr std::uint8_t udp_protocol = 17;
constexpr std::size_t udp_header_bytes = 8;
constexpr std::uint16_t dhcp_server_port = 67;
constexpr std::uint16_t dhcp_client_port = 68;

/// The fixed part of a message (RFC 2131, figure 1).
namespace bootp {
constexpr std::size_t transaction_at = 4;
constexpr std::size_t seconds_at = 8;
constexpr std::size_t client_address_at = 12;
constexpr std::size_t your_address_at = 16;
constexpr std::size_t client_mac_at = 28;
constexpr std::size_t server_name_at = 44;
constexpr std::size_t file_at = 108;
constexpr std::size_t cookie_at = 236;
constexpr std::size_t options_at = 240;
constexpr std::uint32_t cookie = 0x63825363;
/// Operation, hardware type (Ethernet) and length of a hardware address.
constexpr std::array<std::uint8_t, 3> request_start{1, 1, 6};
constexpr std::array<std::uint8_t, 3> reply_start{2, 1, 6};
/// Relay agents may drop shorter messages (RFC 1542 2.1). All our options fit.
constexpr std::size_t request_bytes = 300;
}  // namespace bootp

namespace option_code {
constexpr std::uint8_t pad = 0;
constexpr std::uint8_t mask = 1;
constexpr std::uint8_t routers = 3;
constexpr std::uint8_t name_servers = 6;
constexpr std::uint8_t mtu = 26;
constexpr std::uint8_t requested = 50;
constexpr std::uint8_t lease_time = 51;
constexpr std::uint8_t overload = 52;
constexpr std::uint8_t type = 53;
constexpr std::uint8_t server = 54;
constexpr std::uint8_t parameters = 55;
constexpr std::uint8_t renewal_time = 58;
constexpr std::uint8_t rebinding_time = 59;
constexpr std::uint8_t routes = 121;
constexpr std::uint8_t end = 255;
}  // namespace option_code

/// Finds options in the three fields of a message that may hold them.
class dhcp_options {
 public:
  /// requires: the message has its whole fixed part.
  explicit dhcp_options(byte_view message) noexcept : fields_{message.subspan(bootp::options_at)} {
    const std::uint32_t overload = number(option_code::overload, 1);
    if ((overload & 1) != 0)
      fields_[1] = message.subspan(bootp::file_at, bootp::cookie_at - bootp::file_at);
    if ((overload & 2) != 0)
      fields_[2] = message.subspan(bootp::server_name_at, bootp::file_at - bootp::server_name_at);
  }

  /// The value, joined from all its parts (RFC 3396) and cut to the size of the buffer.
  /// lifetime: until the next call.
  [[nodiscard]] byte_view value(std::uint8_t code) noexcept {
    std::size_t size = 0;
    for (byte_view rest : fields_)
      while (!rest.empty() && rest[0] != option_code::end) {
        if (rest[0] == option_code::pad) {
          rest = rest.subspan(1);
          continue;
        }
        if (rest.size() < 2 || rest[1] > rest.size() - 2) {
          is_truncated_ = true;
          break;
        }
        const std::size_t length = rest[1];
        const std::size_t kept = rest[0] == code ? std::min(length, value_.size() - size) : 0;
        std::copy_n(rest.data() + 2, kept, value_.data() + size);
        size += kept;
        rest = rest.subspan(2 + length);
      }
    return byte_view(value_).first(size);
  }

  /// returns: 0 unless the value has exactly `size` bytes.
  [[nodiscard]] std::uint32_t number(std::uint8_t code, std::size_t size) noexcept {
    const byte_view bytes = value(code);
    std::uint32_t result = 0;
    if (bytes.size() == size)
      for (const std::uint8_t byte : bytes) result = result << 8 | byte;
    return result;
  }

  /// returns: 0 unless the value is a list of addresses that reaches `index`.
  [[nodiscard]] ipv4_address address(std::uint8_t code, std::size_t index) noexcept {
    const byte_view list = value(code);
    return list.size() % 4 == 0 && index < list.size() / 4 ? load_be32(list.data() + 4 * index) : 0;
  }

  /// Whether a search has met an option that is longer than its field.
  [[nodiscard]] bool is_truncated() const noexcept { return is_truncated_; }

 private:
  std::array<byte_view, 3> fields_;
  std::array<std::uint8_t, 1024> value_{};
  bool is_truncated_ = false;
};

/// Each route is a prefix length, the significant bytes of the destination, and a router.
void read_classless_routes(byte_view option, dhcp_reply& into) noexcept {
  dhcp_routes& routes = into.routes;
  while (!option.empty() && option[0] <= 32) {
    const std::uint8_t length = option[0];
    const std::size_t size = 1 + (length + 7U) / 8 + 4;
    if (size > option.size()) break;
    const auto mask = static_cast<ipv4_address>(~std::uint64_t{0} << (32 - length));
    const dhcp_routes::route route{load_be32(option.data() + 1) & mask, length,
                                   load_be32(option.data() + size - 4)};
    option = option.subspan(size);
    if (length == 0 && route.router != 0) {
      if (into.router == 0) into.router = route.router;
    } else if (routes.count < routes.entries.size()) {
      routes.entries[routes.count++] = route;
    } else {
      routes.is_incomplete = true;
    }
  }
  if (!option.empty()) routes.is_incomplete = true;
}

std::uint16_t udp_checksum(ipv4_address source, ipv4_address destination, byte_view udp) noexcept {
  const std::uint64_t pseudo_header =
      checksum_pseudo_header(ip_address::from_v4(source), ip_address::from_v4(destination),
                             udp_protocol, static_cast<std::uint32_t>(udp.size()));
  return checksum_finish(checksum_add(pseudo_header, udp));
}

void emit_options(const dhcp_request& request, std::uint8_t* at) noexcept {
  const auto add = [&at](std::uint8_t code, byte_view value) {
    *at++ = code;
    *at++ = static_cast<std::uint8_t>(value.size());
    at = std::ranges::copy(value, at).out;
  };
  const auto add_address = [&add](std::uint8_t code, ipv4_address address) {
    std::array<std::uint8_t, 4> bytes{};
    store_be32(bytes.data(), address);
    if (address != 0) add(code, bytes);
  };
  add(option_code::type, std::array{static_cast<std::uint8_t>(request.type)});
  add_address(option_code::requested, request.requested);
  add_address(option_code::server, request.server);
  // RFC 3442 wants the routes in front of the routers.
  add(option_code::parameters,
      std::array{option_code::mask, option_code::routes, option_code::routers,
                 option_code::name_servers, option_code::mtu, option_code::lease_time,
                 option_code::renewal_time, option_code::rebinding_time});
  *at = option_code::end;
}

}  // namespace

bool is_for_dhcp_client(const ipv4_view& packet) noexcept {
  return packet.protocol() == udp_protocol && !packet.is_fragment() &&
         packet.payload().size() >= udp_header_bytes &&
         load_be16(packet.payload().data() + 2) == dhcp_client_port;
}

std::optional<dhcp_reply> parse_dhcp_reply(byte_view message) noexcept {
  if (message.size() < bootp::options_at ||
      !std::ranges::equal(message.first(bootp::reply_start.size()), bootp::reply_start) ||
      load_be32(message.data() + bootp::cookie_at) != bootp::cookie)
    return std::nullopt;
  dhcp_options options(message);
  dhcp_reply reply;
  reply.type = static_cast<dhcp_type>(options.number(option_code::type, 1));
  reply.server = options.number(option_code::server, 4);
  const bool is_from_server = reply.type == dhcp_type::offer || reply.type == dhcp_type::ack ||
                              reply.type == dhcp_type::nak;
  if (!is_from_server || reply.server == 0 || options.is_truncated()) return std::nullopt;
  reply.transaction = load_be32(message.data() + bootp::transaction_at);
  std::copy_n(message.data() + bootp::client_mac_at, reply.client.octets.size(),
              reply.client.octets.data());
  reply.address = load_be32(message.data() + bootp::your_address_at);
  reply.mask = options.number(option_code::mask, 4);
  read_classless_routes(options.value(option_code::routes), reply);
  if (reply.router == 0) reply.router = options.address(option_code::routers, 0);
  for (std::size_t index = 0; index < reply.name_servers.size(); ++index)
    reply.name_servers[index] = options.address(option_code::name_servers, index);
  reply.mtu = options.number(option_code::mtu, 2);
  reply.lease_seconds = options.number(option_code::lease_time, 4);
  reply.renewal_seconds = options.number(option_code::renewal_time, 4);
  reply.rebinding_seconds = options.number(option_code::rebinding_time, 4);
  return reply;
}

std::optional<dhcp_reply> parse_dhcp_reply(const ipv4_view& packet,
                                           const frame_marks& marks) noexcept {
  WIREBIRD_ASSERT(is_for_dhcp_client(packet));
  const std::size_t length = load_be16(packet.payload().data() + 4);
  if (length < udp_header_bytes || length > packet.payload().size()) return std::nullopt;
  const byte_view udp = packet.payload().first(length);
  if (!marks.checksums_verified) {
    const bool has_checksum = load_be16(udp.data() + 6) != 0;
    if (!packet.checksum_holds() ||
        (has_checksum && udp_checksum(packet.source(), packet.destination(), udp) != 0))
      return std::nullopt;
  }
  return parse_dhcp_reply(udp.subspan(udp_header_bytes));
}

datagram datagram_of(const dhcp_request& request, frame&& empty) noexcept {
  datagram packet{ip_address::from_v4(request.address), ip_address::from_v4(request.destination),
                  static_cast<ip_protocol>(udp_protocol), std::move(empty)};
  constexpr std::uint16_t udp_bytes = udp_header_bytes + bootp::request_bytes;
  const mutable_bytes udp = packet.payload.append(udp_bytes);
  std::ranges::fill(udp, std::uint8_t{0});
  store_be16(udp.data(), dhcp_client_port);
  store_be16(udp.data() + 2, dhcp_server_port);
  store_be16(udp.data() + 4, udp_bytes);

  std::uint8_t* const message = udp.data() + udp_header_bytes;
  std::ranges::copy(bootp::request_start, message);
  store_be32(message + bootp::transaction_at, request.transaction);
  store_be16(message + bootp::seconds_at, request.seconds);
  store_be32(message + bootp::client_address_at, request.address);
  std::ranges::copy(request.client.octets, message + bootp::client_mac_at);
  store_be32(message + bootp::cookie_at, bootp::cookie);
  emit_options(request, message + bootp::options_at);

  // A checksum of 0 means that there is none (RFC 768).
  const std::uint16_t checksum = udp_checksum(request.address, request.destination, udp);
  store_be16(udp.data() + 6, checksum != 0 ? checksum : std::uint16_t{0xffff});
  return packet;
}

frame broadcast_of(const dhcp_request& request, frame&& empty) noexcept {
  datagram packet = datagram_of(request, std::move(empty));
  prepend_ip(packet, 0);
  emit(ethernet_header{broadcast_mac, request.client, ethernet_type::ipv4},
       packet.payload.prepend(ethernet_header_bytes));
  return std::move(packet.payload);
}

}  // namespace wirebird::net
