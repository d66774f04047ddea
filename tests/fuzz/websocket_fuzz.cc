// Any bytes to a WebSocket listener, as a request or behind a valid one. The session must hear the
// same however they are cut and whenever it pauses.
#include "dataplane/websocket/stage.hh"
#include "tests/fuzz/input.hh"
#include "tests/sim/stream_ends.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>

namespace wirebird::fuzz {
namespace {

auto heard(bool is_upgraded, std::string_view bytes, std::size_t piece, std::size_t appetite) {
  static arena memory(8 * 1024 * 1024);
  check(memory.used_bytes() == 0, "the run before has left a block");
  timer_wheel timers(instant{});
  sim::scheduler tasks;
  sim::upper_end session;
  websocket::options rules;
  rules.handshake.compression = rules.handshake.same_origin = true;
  rules.handshake.cookie_names.token = "t";
  websocket::stage stage(rules, session, timers, tasks, memory, session);
  sim::lower_end wire(memory);
  wire.set_handler(*stage.on_accepted(wire, {}));
  if (is_upgraded) wire.receive(sim::upgrade_request);
  session.appetite = appetite;
  for (std::size_t at = 0; at < bytes.size() && !wire.is_closed; at += piece) {
    wire.receive(bytes.substr(at, piece));
    for (wire.poll(timers, tasks, {}); session.appetite == 0; wire.poll(timers, tasks, {}))
      session.resume(appetite + session.received.size());
    wire.take();
  }
  if (session.link != nullptr && !session.ended) session.send(bytes);
  wire.end();
  check(timers.armed() == 0);
  stage.flush();
  check(stage.connections() == 0);
  return std::tuple(session.received, session.has_end_of_stream, session.ended, wire.is_closed);
}

}  // namespace
}  // namespace wirebird::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace wirebird;
  fuzz::input from(data, size);
  const bool is_upgraded = from.u8() != 0;
  const std::size_t piece = from.u8() + 1U;
  const std::size_t appetite = from.u8() + 1U;
  const std::string_view bytes = as_text(from.bytes(size));
  check(fuzz::heard(is_upgraded, bytes, size, SIZE_MAX) ==
        fuzz::heard(is_upgraded, bytes, piece, appetite));
  return 0;
}
