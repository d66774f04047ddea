#include "control/server/network/aead.hh"

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

TEST(aead, opens_only_an_unchanged_text_with_the_same_inputs) {
  const mqtt::cipher_inputs inputs{{1}, {2}, "topic"};
  const std::string sealed = aead::encrypt(inputs, "secret");
  EXPECT_EQ(sealed.find("secret"), std::string::npos);
  EXPECT_EQ(aead::decrypt(inputs, sealed), "secret");
  EXPECT_FALSE(aead::decrypt({{3}, {2}, "topic"}, sealed));
  EXPECT_FALSE(aead::decrypt({{1}, {3}, "topic"}, sealed));
  EXPECT_FALSE(aead::decrypt({{1}, {2}, "other"}, sealed));
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    ++changed[i];
    EXPECT_FALSE(aead::decrypt(inputs, changed)) << i;
    EXPECT_FALSE(aead::decrypt(inputs, sealed.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace wirebird::agent
