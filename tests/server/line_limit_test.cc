#include "control/server/log/line_limit.hh"

#include "control/server/log/limits.hh"
#include "control/server/log/shorten.hh"

#include <chrono>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr instant begin{std::chrono::hours(1)};
constexpr instant later = begin + std::chrono::seconds(1);

std::uint32_t admitted(line_limit& limit, std::uint64_t client, int errors, instant now) {
  std::uint32_t count = 0;
  for (int i = 0; i < errors; ++i)
    if (limit.admit(client, "cid:" + std::to_string(client) + " - ", now)) ++count;
  return count;
}

TEST(line_limit, a_client_that_errs_all_the_time_has_some_lines_and_a_sum) {
  line_limit limit;
  EXPECT_EQ(admitted(limit, 7, 4721, begin), errors_of_client_max);
  EXPECT_EQ(admitted(limit, 8, 3, begin), 3U);
  EXPECT_TRUE(limit.has_more_to_tell());
  EXPECT_THAT(limit.take_summary(later - duration(1)), IsEmpty());
  EXPECT_THAT(limit.take_summary(later),
              ElementsAre("cid:7 - 4711 more errors within the same second are left out here"));
  EXPECT_FALSE(limit.has_more_to_tell());
  EXPECT_THAT(limit.take_summary(later), IsEmpty());
  EXPECT_EQ(admitted(limit, 7, 1, later), 1U);
}

TEST(line_limit, slow_errors_are_all_written) {
  line_limit limit;
  for (int i = 0; i < 100; ++i)
    EXPECT_TRUE(limit.admit(7, "", begin + i * std::chrono::milliseconds(200)));
  EXPECT_FALSE(limit.has_more_to_tell());
}

TEST(line_limit, a_crowd_has_a_limit_in_all) {
  line_limit limit;
  std::uint32_t lines = 0;
  for (std::uint64_t client = 1; client <= 5000; ++client)
    lines += admitted(limit, client, 2, begin);
  EXPECT_EQ(lines, errors_of_all_max);
  EXPECT_THAT(limit.take_summary(later),
              ElementsAre("9000 errors of other clients within the same second are left out here"));
}

TEST(shortening, long_words_lose_their_middle_and_the_rest_stays) {
  EXPECT_EQ(shortened("Subject \"foo\", SID 1"), "Subject \"foo\", SID 1");
  const std::string made = shortened("Subject \"" + std::string(4000, 's') + "end\", SID 1");
  EXPECT_EQ(made.size(), std::string("Subject , SID 1").size() + word_bytes_max - 1);
  EXPECT_TRUE(made.starts_with("Subject \"sss"));
  EXPECT_TRUE(made.ends_with("end\", SID 1"));
}

TEST(shortening, many_words_and_characters_of_several_bytes_have_an_end_too) {
  std::string words;
  for (int i = 0; i < 10'000; ++i) words += "\xe2\x82\xac ";
  EXPECT_LE(shortened(words).size(), error_bytes_max);
  const std::string made = shortened(std::string(500, '\xa9').insert(0, "\xc3"));
  EXPECT_LE(made.size(), word_bytes_max);
  EXPECT_EQ(prefix_of("\xe2\x82\xac\xe2\x82\xac", 4), "\xe2\x82\xac");
  EXPECT_EQ(prefix_of("\xe2\x82\xac", 3), "\xe2\x82\xac");
}

}  // namespace
}  // namespace wirebird::agent
