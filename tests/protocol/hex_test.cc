#include "protocol/hex.hh"

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(hex_text, has_two_digits_for_each_byte) {
  const std::string_view bytes("\x00\x01\x23\x45\x67\x89\xab\xcd\xef\xff", 10);
  EXPECT_EQ(to_hex(bytes), "000123456789abcdefff");
  EXPECT_EQ(to_hex(bytes, hex_upper_case), "000123456789ABCDEFFF");
  EXPECT_EQ(to_hex({}), "");
}

TEST(hex_text, a_digit_shows_the_lowest_four_bits) {
  EXPECT_EQ(hex_digit_of(0x10), '0');
  EXPECT_EQ(hex_digit_of(0x123a), 'a');
  EXPECT_EQ(hex_digit_of(UINT64_MAX, hex_upper_case), 'F');
}

}  // namespace
}  // namespace wirebird::protocol
