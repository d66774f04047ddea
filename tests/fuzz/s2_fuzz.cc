// Any bytes as an S2 block, as a stream of frames, and as the input of the encoders.
#include "dataplane/s2/connection.hh"
#include "tests/fuzz/input.hh"
#include "tests/sim/stream_ends.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::fuzz {
namespace {

/// The output has its exact size, so the sanitizer sees every byte beyond it.
std::vector<std::uint8_t> decoded_block(byte_view block) {
  const auto size = s2::take_decoded_size(block);
  if (!size || *size > 128 * 1024) return {};
  std::vector<std::uint8_t> out(*size);
  if (!s2::decode_elements(block, out)) out.clear();
  return out;
}

void check_round_trip(s2::level effort, byte_view text) {
  static s2::block_encoder encoder;
  static std::vector<std::uint8_t> block(s2::block_encoder::output_bytes_max);
  const std::size_t size = encoder.encode(effort, text, block.data());
  check(as_text(decoded_block({block.data(), size})) == as_text(text));
}

/// The session must hear the same however the frames are cut and whenever it pauses.
auto heard(std::string_view bytes, std::size_t piece, std::size_t appetite) {
  static arena memory(8 * 1024 * 1024);
  static timer_wheel timers(instant{});
  static sim::scheduler tasks;
  static s2::stage filters(memory, timers, tasks, [] { return false; });
  check(memory.used_bytes() == 0, "the run before has left a block");
  sim::upper_end session;
  sim::lower_end wire(memory);
  session.link = &filters.insert(wire, session);
  session.appetite = appetite;
  for (std::size_t at = 0; at < bytes.size() && !wire.is_closed; at += piece) {
    wire.receive(bytes.substr(at, piece));
    for (wire.poll(timers, tasks, {}); session.appetite == 0; wire.poll(timers, tasks, {}))
      session.resume(appetite + session.received.size());
  }
  wire.end();
  filters.sweep();
  check(timers.armed() == 0);
  return std::tuple(session.received, session.ended, wire.is_closed);
}

}  // namespace
}  // namespace wirebird::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace wirebird;
  fuzz::input from(data, size);
  const std::size_t piece = from.u8() + 1U;
  const std::size_t appetite = from.u8() + 1U;
  const byte_view bytes = from.bytes(s2::block_encoder::input_bytes_max);
  if (bytes.empty()) return 0;
  fuzz::decoded_block(bytes);
  fuzz::check_round_trip(static_cast<s2::level>(1 + piece % 3), bytes);
  check(fuzz::heard(as_text(bytes), size, SIZE_MAX) ==
        fuzz::heard(as_text(bytes), piece, appetite));
  return 0;
}
