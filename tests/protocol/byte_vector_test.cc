#include "protocol/byte_vector.hh"

#include "protocol/gaps.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(byte_vector, native_and_portable_code_agree_on_every_combination_of_flags) {
  for (unsigned bits = 0; bits < 1U << vector_bytes; ++bits) {
    char text[vector_bytes];
    for (unsigned i = 0; i < vector_bytes; ++i) text[i] = (bits >> i & 1) != 0 ? '\xe9' : 'e';
    const byte_flags flags = load_vector(text) > 0x7f;
    ASSERT_EQ(bits_of(flags), bits);
    ASSERT_EQ(portable_bits_of(flags), bits);
  }
}

TEST(gaps, each_byte_is_judged_at_each_position_of_each_length) {
  EXPECT_FALSE(has_gap({}));
  for (std::size_t size = 1; size <= 50; ++size) {
    for (std::size_t at = 0; at < size; ++at) {
      for (const char other : {'!', '\xff'}) {
        std::string text(size, other);
        for (unsigned byte = 0; byte <= 0xff; ++byte) {
          text[at] = static_cast<char>(byte);
          ASSERT_EQ(has_gap(text), byte <= ' ') << size << ' ' << at << ' ' << byte;
          ASSERT_EQ(find_gap(text.data(), text.data() + size) - text.data(),
                    static_cast<std::ptrdiff_t>(byte <= ' ' ? at : size));
        }
      }
    }
  }
}

}  // namespace
}  // namespace wirebird::protocol
