#include "control/server/control_link/control_connection.hh"
#include "tests/fuzz/input.hh"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <string>
#include <variant>

#include <sys/socket.h>
#include <unistd.h>

namespace {

namespace plane = wirebird::protocol::plane;

/// Orders arrive with what they need.
std::optional<wirebird::agent::order_outcome> obey(const plane::from_control& order) {
  if (const auto* const refresh = std::get_if<plane::refresh>(&order))
    if (refresh->number == 0) std::abort();
  if (const auto* const dial = std::get_if<plane::dial_route>(&order))
    if (dial->dial == 0 || dial->port == 0) std::abort();
  if (const auto* const closing = std::get_if<plane::close_connection>(&order)) {
    if (closing->client == 0) std::abort();
    return wirebird::agent::order_outcome{.error = closing->client % 2 == 0 ? "" : "not here"};
  }
  if (std::holds_alternative<plane::reload>(order))
    return wirebird::agent::order_outcome{.error = std::string(2 * plane::packet_bytes_max, 'x')};
  return {};
}

/// What wirebird says is always a message.
void hear_all(int control) {
  std::array<char, plane::packet_bytes_max> packet;
  for (;;) {
    const ssize_t size = recv(control, packet.data(), packet.size(), MSG_DONTWAIT);
    if (size <= 0) return;
    if (!plane::message_view::parse(std::span(packet).first(static_cast<std::size_t>(size))))
      std::abort();
  }
}

}  // namespace

// Packets, each behind its length in two bytes, to wirebird's end of the plane link. The link lives
// on, keeps no more than it should, and counts what it does not take.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends.data()) != 0) std::abort();
  {
    wirebird::agent::control_connection link(ends[0], obey, "", {});
    wirebird::fuzz::input rest(data, size);
    while (!rest.empty()) {
      const wirebird::byte_view packet = rest.bytes(rest.u16());
      if (packet.empty()) continue;  // that is how a link ends
      static_cast<void>(send(ends[1], packet.data(), packet.size(), MSG_NOSIGNAL));
      if (!link.receive({}) || link.state().size() > plane::state_bytes_max) std::abort();
      hear_all(ends[1]);
    }
    if (link.unsent() != 0) std::abort();
  }
  close(ends[1]);
  return 0;
}
