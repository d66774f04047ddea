#include "protocol/url.hh"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

std::string authority_parts(std::string_view text) {
  const authority parts = split_authority(text);
  if (!parts.error.empty()) return std::string(parts.error);
  return std::string(parts.host).append(" | ").append(parts.port.value_or("none"));
}

std::string unchecked_url_parts(std::string_view text) {
  const url_parts parts = split_url(text);
  std::string all = parts.scheme.value_or("none");
  for (const std::string_view each : {parts.login.value_or("none"), parts.authority, parts.rest})
    all.append(" | ").append(each);
  return all;
}

std::string checked_url_parts(std::string_view text) {
  const url read = parse_url(text);
  if (!read.error.empty()) return read.error;
  return read.scheme + " | " + read.user + " | " + read.password.value_or("none") + " | " +
         read.host + " | " + read.rest;
}

TEST(authority, may_lack_either_part) {
  EXPECT_EQ(authority_parts("a.example:4222"), "a.example | 4222");
  EXPECT_EQ(authority_parts("a.example"), "a.example | none");
  EXPECT_EQ(authority_parts("a.example:"), "a.example | ");
  EXPECT_EQ(authority_parts("a.example:http"), "a.example | http");
  EXPECT_EQ(authority_parts(":4222"), " | 4222");
  EXPECT_EQ(authority_parts(""), " | none");
  EXPECT_EQ(authority_parts("[::1]:4222"), "::1 | 4222");
  EXPECT_EQ(authority_parts("[fe80::1%eth0]"), "fe80::1%eth0 | none");
  EXPECT_EQ(authority_parts("[]"), " | none");
}

TEST(authority, that_can_be_read_in_two_ways_has_an_error) {
  EXPECT_EQ(authority_parts("::1:4222"), "too many colons in address");
  EXPECT_EQ(split_authority("::1:4222").host, "::1");
  EXPECT_EQ(authority_parts("[::1]:42:22"), "too many colons in address");
  EXPECT_EQ(authority_parts("[::1:4222"), "missing ']' in address");
  EXPECT_EQ(authority_parts("["), "missing ']' in address");
  EXPECT_EQ(authority_parts("[::1]4222"), "missing port in address");
}

TEST(authority, is_joined_so_that_it_can_be_split) {
  EXPECT_EQ(join_host_port("a.example", 4222), "a.example:4222");
  EXPECT_EQ(join_host_port("::1", 0), "[::1]:0");
  EXPECT_EQ(join_host_port("[::1]", 1), "[::1]:1");
}

TEST(url, has_a_login_up_to_the_last_at_sign_before_the_path) {
  EXPECT_EQ(unchecked_url_parts("TLS://u:p@?#@[::1]:2/a@b"), "tls | u:p@?# | [::1]:2 | /a@b");
  EXPECT_EQ(unchecked_url_parts("a:1?b"), "none | none | a:1 | ?b");
  EXPECT_EQ(unchecked_url_parts("shm://t@/run/a"), "shm | t |  | /run/a");
}

TEST(url, is_read_as_go_reads_it) {
  EXPECT_EQ(checked_url_parts("NATS://u%40:p@:!$@a:1/b?%#c"), "nats | u@ | p@:!$ | a:1 | /b?%#c");
  EXPECT_EQ(checked_url_parts("a://t@[fe80::1%25eth0]"), "a | t | none | [fe80::1%eth0] | ");
  EXPECT_EQ(checked_url_parts("a://u:1#2@b"), "a |  | none | u:1 | #2@b");
  EXPECT_EQ(checked_url_parts("//%c3%a4:5"), " |  | none | \xc3\xa4:5 | ");
  EXPECT_EQ(checked_url_parts("a:%1"), "a |  | none |  | %1");
}

TEST(url, has_gos_errors_without_the_text) {
  EXPECT_EQ(checked_url_parts("127.0.0.1:1"), "first path segment in URL cannot contain colon");
  EXPECT_EQ(checked_url_parts(":1"), "missing protocol scheme");
  EXPECT_EQ(checked_url_parts("a://u:secret/@b"), "invalid port after host");
  EXPECT_EQ(checked_url_parts("a://u:se^cret@b"), "net/url: invalid userinfo");
  EXPECT_EQ(checked_url_parts("a://b c"), "invalid character in host name");
  EXPECT_EQ(checked_url_parts("a://[::1"), "missing ']' in host");
  EXPECT_EQ(checked_url_parts("a://b\n"), "net/url: invalid control character in URL");
  for (const char* const text : {"a://b%", "a://b%20", "a://b%zz", "a://u%@b", "a://b/%"})
    EXPECT_EQ(checked_url_parts(text), "invalid URL escape") << text;
}

TEST(url, is_shown_without_anything_that_can_be_a_login) {
  EXPECT_EQ(without_credentials("https://u:p@a:1/b?c"), "https://a:1/b?c");
  EXPECT_EQ(without_credentials("https://a/b"), "https://a/b");
  for (const char* const text : {"http://u:1/2@a", "http://u:p/q@a", "http://t#@a", "u:p@a"})
    EXPECT_EQ(without_credentials(text), "[REDACTED]") << text;
}

}  // namespace
}  // namespace wirebird::protocol
