#pragma once

#include "dataplane/base/path_error.hh"
#include "dataplane/net/formats/icmp.hh"
#include "dataplane/net/rate_limit.hh"
#include "dataplane/net/transmitter.hh"

#include <array>
#include <cstdint>
#include <optional>

namespace wirebird::net {

/// Reads ICMP and ICMPv6 to our addresses, and refuses protocols that we do not speak. An answer
/// goes `back` in the received frame, so it costs no resolution and no state. Part of a link, on
/// its worker.
class icmp_responder {
 public:
  /// Both outlive it.
  icmp_responder(transmitter& out, counters& counts) noexcept : out_(out), counts_(counts) {}

  void report_path_errors_to(path_error_sink& sink) noexcept { path_errors_ = &sink; }

  /// The frame holds the message alone.
  void on_icmp(frame&&, const known_path& back, instant now) noexcept;
  /// Likewise; `packet` looks into the frame. requires: a whole header, and the right checksum.
  void on_icmpv6(frame&&, const ipv6_packet& packet, const known_path& back, instant now) noexcept;
  /// Answers in new frames, and in fragments where needed. returns: false, with nothing counted,
  /// if the message is no echo request.
  [[nodiscard]] bool answer_reassembled_echo(ip_protocol, byte_view message, const known_path& back,
                                             instant now) noexcept;
  /// The frame holds an IPv4 packet that carries `protocol`.
  void refuse(frame&&, std::uint8_t protocol, const known_path& back, instant now) noexcept;
  /// The frame holds this IPv6 packet.
  void refuse(frame&&, const ipv6_packet&, const known_path& back, instant now) noexcept;

 private:
  using icmp_header = std::array<std::uint8_t, icmp_header_bytes>;

  void answer_echo(frame&&, std::uint8_t reply_type, const known_path& back, instant now) noexcept;
  void send_error(frame&& packet, const icmp_header&, const known_path& back, instant now) noexcept;
  void report(const std::optional<path_error>&, const known_path& back, instant now) noexcept;

  transmitter& out_;
  counters& counts_;
  path_error_sink* path_errors_ = nullptr;
  rate_limit echoes_{icmp_echoes};
  rate_limit errors_{icmp_errors};
};

}  // namespace wirebird::net
