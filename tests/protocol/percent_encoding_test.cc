#include "protocol/percent_encoding.hh"

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(percent_encoding, keeps_only_the_chosen_bytes) {
  EXPECT_EQ(percent_encoded("azAZ09 @:/%+\xc3\xa4"), "azAZ09%20%40%3A%2F%25%2B%C3%A4");
  EXPECT_EQ(percent_encoded("/a%20?\xc3\xa4", unescaped_bytes::ascii), "/a%20?%C3%A4");
}

TEST(percent_encoding, every_byte_reads_back) {
  for (int code = 0; code < 256; ++code) {
    const auto byte = static_cast<char>(code);
    const std::string encoded = percent_encoded({&byte, 1});
    EXPECT_EQ(read_percent_escape(encoded).value_or(encoded.front()), byte);
  }
}

TEST(percent_encoding, an_escape_has_two_hexadecimal_digits) {
  EXPECT_EQ(read_percent_escape("%2f0"), '/');
  for (const char* const text : {"", "%", "%4", "%4g", "%-1", "%+1", "% 1", "%0x", "a41"})
    EXPECT_EQ(read_percent_escape(text), std::nullopt) << text;
}

}  // namespace
}  // namespace wirebird::protocol
