#include "dataplane/websocket/compression.hh"
#include "dataplane/websocket/limits.hh"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::websocket {
namespace {

/// Decompresses with zlib, which refuses any reference to bytes in front of the message.
std::string inflated(byte_view payload) {
  arena memory{arena_bytes_per_unfinished};
  inflater reader;
  std::vector<std::uint8_t> out(sent_payload_max + 1);
  if (!reader.begin(memory)) return "no memory";
  const inflater::step done = reader.run(payload, out);
  if (!done.is_valid || done.taken != payload.size() || !reader.finish()) return "invalid";
  return std::string(as_text(out).substr(0, done.written));
}

std::string random_letters(std::mt19937_64& choices, std::size_t size, unsigned letters = 16) {
  std::string text(size, 0);
  for (char& each : text) each = static_cast<char>('a' + choices() % letters);
  return text;
}

TEST(websocket_deflater, subscribers_share_the_work_and_keep_their_own_lines) {
  std::mt19937_64 choices(1);
  const std::string payload = random_letters(choices, 20'000);
  deflater shared;
  for (int sid = 0; sid < 120; ++sid) {
    const std::string message = "MSG prices " + std::to_string(sid) + " 20000\r\n" + payload;
    ASSERT_TRUE(inflated(shared.compress(as_bytes(message))) == message) << sid;
  }
  EXPECT_EQ(shared.computed(), 1U);
}

TEST(websocket_deflater, subscribers_share_each_frame_of_a_long_message) {
  std::mt19937_64 choices(1);
  std::vector<std::string> frames(kept_frames_max);
  for (std::string& each : frames) each = random_letters(choices, sent_payload_max);
  deflater shared;
  for (int subscriber = 0; subscriber < 3; ++subscriber)
    for (const std::string& each : frames)
      ASSERT_TRUE(inflated(shared.compress(as_bytes(each))) == each);
  EXPECT_EQ(shared.computed(), frames.size());
}

/// returns: a message that differs little from the previous one, or a new one.
std::string next_message(std::mt19937_64& choices, std::string text) {
  const std::size_t scale = std::size_t{2} << choices() % 15;
  const std::size_t size = std::min(1 + choices() % scale, sent_payload_max);
  const std::size_t place = choices() % text.size();
  switch (choices() % 7) {
    case 0: return random_letters(choices, size);
    case 1: return random_letters(choices, size, 256);
    // ISA-L has a path of its own for these two bytes at the front.
    case 2: text.insert(0, size, choices() % 2 == 0 ? '\0' : '\xff'); break;
    case 3: text.insert(0, random_letters(choices, choices() % 300) + "\n"); break;
    case 4: text.resize(place + 1); break;
    case 5: text[place] = static_cast<char>(choices()); break;
    default: text += text.substr(place); break;
  }
  return text.substr(0, sent_payload_max);
}

TEST(websocket_deflater, a_result_depends_only_on_its_own_message) {
  std::mt19937_64 choices(1);
  deflater shared;
  std::string message = "x";
  int compressed = 0;
  for (int round = 0; round < 2000; ++round) {
    message = next_message(choices, message);
    const byte_view result = shared.compress(as_bytes(message));
    ASSERT_TRUE(std::ranges::equal(result, deflater().compress(as_bytes(message)))) << round;
    if (result.empty()) continue;
    ++compressed;
    ASSERT_LT(result.size(), message.size());
    ASSERT_TRUE(inflated(result) == message) << round;
  }
  EXPECT_GT(compressed, 500);
}

}  // namespace
}  // namespace wirebird::websocket
