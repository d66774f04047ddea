#include "protocol/byte_vector.hh"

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

}  // namespace
}  // namespace wirebird::protocol
