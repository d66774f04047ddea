#include "dataplane/s2/checksum.hh"
#include "dataplane/s2/connection.hh"
#include "protocol/route/compression.hh"
#include "tests/sim/stream_ends.hh"

#include <memory>
#include <random>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::s2 {
namespace {

using namespace std::literals;

/// One filter between a session and a peer that the test plays.
struct filtered {
  filtered() { session.link = &filter; }

  void receive(std::string_view bytes) {
    wire.receive(bytes);
    wire.poll(timers, tasks, {});
  }
  std::string encode(level effort, std::string_view text) {
    filter.set_level(effort);
    session.send(text);
    std::string sent;
    while (!filter.output().empty()) sent += wire.take();
    return sent;
  }

  arena memory{8 * 1024 * 1024};
  timer_wheel timers{instant{}};
  sim::scheduler tasks;
  bool is_heap_full = false;
  sim::lower_end wire{memory};
  sim::upper_end session;
  stage filters{memory, timers, tasks, [this] { return is_heap_full; }};
  connection& filter = filters.insert(wire, session);
};

/// Random bytes and copies of all lengths and distances.
std::string mixed_text(std::size_t size) {
  std::mt19937_64 choices(size);
  const auto any_scale = [&](unsigned bits) {
    const std::size_t bound = std::size_t{2} << (choices() % bits);
    return choices() % bound;
  };
  std::string text = "x";
  while (text.size() < size) {
    for (std::size_t left = any_scale(9); left > 0; --left) text += static_cast<char>(choices());
    const std::size_t offset = 1 + any_scale(16) % text.size();
    for (std::size_t left = any_scale(11); left > 0; --left) text += text[text.size() - offset];
  }
  return text.substr(0, size);
}

std::string decoded(std::string_view elements, std::size_t size) {
  std::vector<std::uint8_t> out(size);
  return std::string(decode_elements(as_bytes(elements), out) ? as_text(out) : "invalid");
}

TEST(s2, checksum_is_the_masked_crc32c) {
  EXPECT_EQ(frame_checksum(as_bytes("123456789")), 0xc78ab0e5U);
}

TEST(s2, decodes_each_kind_of_copy) {
  EXPECT_EQ(decoded("\4xy\1\2", 6), "xyxyxy");
  EXPECT_EQ(decoded("\4xy\6\2\0"sv, 4), "xyxy");
  EXPECT_EQ(decoded("\4xy\3\2\0\0\0\1\0"sv, 7), "xyxyxyx");
  EXPECT_EQ(decoded("\0x\1\1\x15\0\1"sv, 5 + 9), std::string(5 + 9, 'x'));
  EXPECT_EQ(decoded("\0x\1\1\x19\0\1\0"sv, 5 + 261), std::string(5 + 261, 'x'));
  EXPECT_EQ(decoded("\0x\1\1\x1d\0\1\0\0"sv, 5 + 65541), std::string(5 + 65541, 'x'));
}

TEST(s2, refuses_elements_that_leave_their_block) {
  for (const std::string_view each : {"\0x"sv, "\x10xy"sv, "\0x\1"sv, "\0x\1\2"sv, "\0x\1\0"sv,
                                      "\0x\5\1"sv, "\0x\x0e\0\0"sv, "\xfc\xff\xff\xff\xff"sv})
    EXPECT_EQ(decoded(each, 5), "invalid") << testing::PrintToString(each);
}

TEST(s2, each_level_restores_its_input_however_the_frames_are_cut) {
  for (const std::size_t size : {1U, 95U, 96U, 4000U, 65535U, 65536U, 65537U, 300000U})
    for (const std::string& text : {mixed_text(size), std::string(size, 'x')})
      for (const level effort : {level::uncompressed, level::fast, level::better, level::best}) {
        filtered one;
        const std::string sent = one.encode(effort, text);
        const std::size_t piece = 1 + size / 50;
        for (std::size_t at = 0; at < sent.size(); at += piece) one.receive(sent.substr(at, piece));
        EXPECT_TRUE(one.session.received == text) << size;
        EXPECT_TRUE(size < 4000 || (sent.size() < size) == (effort != level::uncompressed)) << size;
      }
}

/// returns: the size of the block. The input has a buffer of its own, so that ASan guards its ends.
std::size_t restored_block_size(block_encoder& encoder, level effort, std::string_view text) {
  const std::vector<std::uint8_t> input(text.begin(), text.end());
  std::vector<std::uint8_t> out(block_encoder::output_bytes_max);
  out.resize(encoder.encode(effort, input, out.data()));
  byte_view block = out;
  EXPECT_EQ(take_decoded_size(block), text.size());
  EXPECT_TRUE(decoded(as_text(block), text.size()) == text) << text.size();
  return out.size();
}

TEST(s2, one_encoder_restores_blocks_of_each_size_and_alphabet) {
  const auto encoder = std::make_unique<block_encoder>();
  std::mt19937_64 choices(1);
  for (std::size_t size = 1; size < 300; ++size)
    for (const unsigned letters : {1U, 2U, 4U, 256U}) {
      std::string text(size % 100 == 0 ? block_encoder::input_bytes_max : size, 0);
      for (char& each : text) each = static_cast<char>(choices() % letters);
      restored_block_size(*encoder, level::better, text);
      if (size % 7 == 0) restored_block_size(*encoder, level::best, text);
    }
}

TEST(s2, later_levels_send_fewer_bytes) {
  const auto encoder = std::make_unique<block_encoder>();
  std::mt19937_64 choices(1);
  std::string text;
  for (int number = 0; number < 700; ++number) {
    text += R"(LMSG data 80\r\n{"device": "sensor-)" + std::to_string(choices() % 200);
    text += R"(", "sequence": )" + std::to_string(number);
    text += choices() % 4 == 0 ? R"(, "status": "degraded"})" : R"(, "status": "ok"})";
  }
  const std::size_t better = restored_block_size(*encoder, level::better, text);
  EXPECT_LT(better, restored_block_size(*encoder, level::fast, text));
  EXPECT_LT(restored_block_size(*encoder, level::best, text), better);
}

TEST(s2, the_end_of_the_stream_waits_for_a_paused_session) {
  filtered one;
  const std::string text(1'000'000, 'x');
  one.session.appetite = 10;
  one.wire.has_fin = true;
  one.receive(one.encode(level::best, text));
  EXPECT_FALSE(one.session.has_end_of_stream);
  EXPECT_LT(one.memory.used_bytes(), 100'000U);
  one.session.resume(SIZE_MAX);
  one.wire.poll(one.timers, one.tasks, {});
  EXPECT_TRUE(one.session.received == text);
  EXPECT_TRUE(one.session.has_end_of_stream);
}

TEST(s2, passes_text_in_front_of_the_stream_and_skips_padding) {
  filtered one;
  one.receive("-ERR\r\n\xff\6\0\0sNaPpY\xfe\2\0\0xx"s + one.encode(level::fast, "PING"));
  EXPECT_EQ(one.session.received, "-ERR\r\nPING");
}

TEST(s2, a_fault_ends_the_connection_behind_the_valid_bytes) {
  for (const auto& [frame, fault] :
       {std::pair{"\0\7\0\0sums\x81\x80\x40"sv, "a block exceeds the size limit"sv},
        {"\1\5\0\x10sums"sv, "a block exceeds the size limit"sv},
        {"\0\5\0\0sums\x80"sv, "malformed block"sv},
        {"\1\3\0\0"sv, "a frame has no checksum"sv},
        {"\xff\1\0\0x"sv, "unknown stream identifier"sv},
        {"\0\7\0\0sums\x80\x80\x40"sv, "no memory for a block"sv}}) {
    filtered one;
    one.receive(stream_identifier);
    one.is_heap_full = true;
    one.receive(one.encode(level::fast, "PING").append(frame));
    EXPECT_EQ(one.session.received, "PING");
    EXPECT_EQ(one.filter.reader().fault(), fault);
    EXPECT_TRUE(one.session.ended && one.wire.is_closed);
  }
}

TEST(s2, output_waits_for_memory) {
  filtered one;
  ASSERT_TRUE(one.filter.output().append_copy(as_bytes("PING")));
  slice_queue all = sim::take_all(one.memory);
  one.filter.flush({});
  EXPECT_EQ(one.wire.take(), "");
  all.clear();
  one.wire.poll(one.timers, one.tasks, instant{} + 1s);
  one.wire.receive(one.wire.take());
  one.wire.poll(one.timers, one.tasks, instant{} + 1s);
  EXPECT_EQ(one.session.received, "PING");
}

TEST(compression_mode, follows_the_round_trip) {
  protocol::compression_settings settings;
  const auto at = [&](duration round_trip) {
    return compression_name(settings.mode_at(round_trip));
  };
  EXPECT_EQ(at(10ms), "s2_uncompressed");
  EXPECT_EQ(at(11ms), "s2_fast");
  EXPECT_EQ(at(100ms), "s2_better");
  EXPECT_EQ(at(101ms), "s2_best");
  settings.thresholds = {0ms, 5ms};
  EXPECT_EQ(at(0ms), "s2_fast");
  EXPECT_EQ(at(1s), "s2_fast");
}

TEST(compression_mode, is_on_at_both_ends_or_at_neither) {
  using mode = protocol::compression_mode;
  const std::array all{mode::not_supported, mode::off, mode::accept, mode::automatic, mode::best};
  for (const mode one : all)
    for (const mode other : all)
      EXPECT_EQ(is_on(agreed_compression(one, other)), is_on(agreed_compression(other, one)));
  EXPECT_EQ(agreed_compression(mode::accept, mode::automatic), mode::fast);
}

}  // namespace
}  // namespace wirebird::s2
