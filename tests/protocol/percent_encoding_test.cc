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
    EXPECT_EQ(percent_decoded(percent_encoded({&byte, 1})), std::string(1, byte));
  }
}

TEST(percent_encoding, an_escape_has_two_hexadecimal_digits) {
  EXPECT_EQ(percent_decoded("%2f0+%2541"), "/0+%41");
  for (const std::string text : {"%", "%4", "%4g", "%-1", "%+1", "% 1", "%0x"}) {
    EXPECT_EQ(percent_decoded("%41" + text), std::nullopt) << text;
    EXPECT_EQ(percent_unescaped("%41" + text), "A" + text);
  }
}

}  // namespace
}  // namespace wirebird::protocol
