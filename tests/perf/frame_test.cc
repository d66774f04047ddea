#include "perf/load/messages/frame.hh"

#include <cstddef>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

TEST(message_frame, has_the_parts_of_the_first_message) {
  const auto frame = frame_at("HMSG to 1 back 12 14\r\nNATS/1.0\r\n\r\nhi\r\nPING\r\n");
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->size, 38U);
  EXPECT_EQ(frame->subject, "to");
  EXPECT_EQ(frame->reply, "back");
  EXPECT_EQ(frame->headers, "NATS/1.0\r\n\r\n");
  EXPECT_EQ(frame->payload, "hi");
}

TEST(message_frame, is_empty_until_the_last_byte_has_arrived) {
  constexpr std::string_view whole = "MSG to 1 2\r\nhi\r\n";
  for (std::size_t size = 0; size <= whole.size(); ++size)
    EXPECT_EQ(frame_at(whole.substr(0, size)).value().size, size == whole.size() ? size : 0);
}

TEST(message_frame, names_what_is_wrong) {
  for (const char* line : {"MSG to 2\r\n", "MSG\r\n", "\r\n", "HELLO to 1 0 0\r\n",
                           "MSG to 1 x\r\n", "HMSG to 1 3 2\r\n", "MSG to 1 999999999\r\n"})
    EXPECT_STREQ(frame_at(line).error_or(""), "a malformed message") << line;
  EXPECT_STREQ(frame_at("MSG to 1 1\r\nhi\r\n").error_or(""), "no CR LF behind a payload");
}

}  // namespace
}  // namespace wirebird::load
