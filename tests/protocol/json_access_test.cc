#include "protocol/json_access.hh"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

namespace wirebird {
namespace {

TEST(json_access, follows_a_path_through_objects_and_arrays) {
  const auto root = json_or_null(R"({"a":{"list":[{"name":"n","on":true,"count":7},2]}})");
  EXPECT_EQ(list_at(root, "/a/list").size(), 2U);
  EXPECT_EQ(text_at(root, "/a/list/0/name"), "n");
  EXPECT_TRUE(flag_at(root, "/a/list/0/on"));
  EXPECT_EQ(number_at(root, "/a/list/0/count"), 7U);
  EXPECT_EQ(number_at(json_at(root, "/a/list/1")), 2U);
}

TEST(json_access, a_missing_value_or_another_type_reads_as_empty) {
  for (const char* const text : {"", "{", "7", "[]", "{}", R"({"a":7})", R"({"a":[1]})",
                                 R"({"a":{"b":null}})", R"({"a":{"b":{}}})"}) {
    const auto root = json_or_null(text);
    EXPECT_TRUE(list_at(root, "/a/b").empty()) << text;
    EXPECT_EQ(text_at(root, "/a/b"), "") << text;
    EXPECT_FALSE(flag_at(root, "/a/b")) << text;
    EXPECT_EQ(number_at(root, "/a/b"), 0U) << text;
  }
  EXPECT_FALSE(flag_at(json_or_null(R"({"a":1})"), "/a"));
  EXPECT_TRUE(json_or_null(std::string(100'000, '[')).is_null());
}

TEST(json_access, a_number_must_fit_its_type_exactly) {
  EXPECT_EQ(number_at(json_or_null("18446744073709551615")), UINT64_MAX);
  EXPECT_EQ(number_at(json_or_null("5.0")), 5U);
  EXPECT_EQ(number_at<std::int64_t>(json_or_null("-1")), -1);
  for (const char* const text : {"-1", "1.5", "18446744073709551616", "1e300", R"("5")", "true"})
    EXPECT_EQ(number_at(json_or_null(text), "", 9), 9U) << text;
  for (const char* const text : {"9223372036854775808", "9223372036854775808.0", "-1e300"})
    EXPECT_EQ(number_at<std::int64_t>(json_or_null(text), "", 9), 9) << text;
  EXPECT_EQ(number_at<std::uint16_t>(json_or_null("65537")), 0U);
}

TEST(json_access, a_name_is_cut_and_a_text_is_not) {
  const boost::json::value text(std::string(1000, 'x'));
  EXPECT_EQ(name_at(text), std::string(json_name_bytes_max, 'x'));
  EXPECT_EQ(text_at(text).size(), 1000U);
}

}  // namespace
}  // namespace wirebird
