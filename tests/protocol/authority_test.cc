#include "protocol/authority.hh"

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

void expect_authority(std::string_view text, const authority& expected) {
  EXPECT_EQ(split_authority(text).host, expected.host) << text;
  EXPECT_EQ(split_authority(text).port, expected.port) << text;
}

TEST(authority, may_lack_either_part) {
  expect_authority("example.org:4222", {"example.org", "4222"});
  expect_authority("example.org", {"example.org", ""});
  expect_authority("example.org:", {"example.org", ""});
  expect_authority(":4222", {"", "4222"});
  expect_authority("", {});
}

TEST(authority, only_brackets_keep_the_last_colon_in_the_host) {
  expect_authority("[::1]:4222", {"::1", "4222"});
  expect_authority("[fe80::1%eth0]", {"fe80::1%eth0", ""});
  expect_authority("[]", {});
  expect_authority("::1:4222", {"::1", "4222"});
}

TEST(authority, leaves_malformed_parts_to_the_caller) {
  expect_authority("host:http", {"host", "http"});
  expect_authority("[::1]4222", {"[::1]4222", ""});
  expect_authority("[host:1", {"[host", "1"});
  expect_authority("[", {"[", ""});
}

}  // namespace
}  // namespace wirebird::protocol
