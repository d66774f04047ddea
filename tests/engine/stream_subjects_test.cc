#include "dataplane/engine/stream_subjects.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

bool keeps(const std::string& before, const std::string& members) {
  return keeps_subjects(R"({"name":"S")" + members + "}",
                        R"({"config":{"name":"S","subjects":[)" + before + "]}}");
}

std::string numbered(const std::string& suffix, int count) {
  std::string list = R"("first")";
  for (int i = 0; i < count; ++i) list += ",\"s" + std::to_string(i) + suffix + "\"";
  return list;
}

TEST(stream_subjects, an_update_keeps_the_subjects_that_it_repeats_or_widens) {
  EXPECT_TRUE(keeps(R"("a","b.*")", R"(,"subjects":["c","b.*","a"])"));
  EXPECT_TRUE(keeps(R"("a.b","a.*.c")", R"(,"subjects":["a.>"])"));
  EXPECT_FALSE(keeps(R"("a","b")", R"(,"subjects":["a"])"));
  EXPECT_FALSE(keeps(R"("a.>")", R"(,"subjects":["a.*"])"));
}

TEST(stream_subjects, a_stream_without_subjects_takes_its_name_unless_it_has_sources) {
  EXPECT_TRUE(keeps(R"("S")", ""));
  EXPECT_TRUE(keeps(R"("S")", R"(,"sources":[],"subjects":null)"));
  EXPECT_FALSE(keeps(R"("a")", ""));
  EXPECT_FALSE(keeps(R"("S")", R"(,"sources":[{"name":"T"}])"));
  EXPECT_TRUE(keeps("", R"(,"sources":[{"name":"T"}])"));
}

TEST(stream_subjects, an_update_that_will_fail_removes_nothing) {
  EXPECT_TRUE(keeps(R"("a")", R"(,"subjects":["b..c"])"));
  EXPECT_TRUE(keeps(R"("a")", ","));
  EXPECT_TRUE(keeps_subjects(R"({"name":"S"})", R"({"error":{"err_code":10059}})"));
}

TEST(stream_subjects, what_is_unknown_counts_as_a_removal) {
  EXPECT_FALSE(keeps_subjects(R"({"name":"S"})", ""));
  EXPECT_FALSE(keeps(numbered(".a", 200), R"(,"subjects":[)" + numbered(".*", 200) + "]"));
  EXPECT_TRUE(keeps(numbered(".a", 5000), R"(,"subjects":[)" + numbered(".a", 5001) + "]"));
}

}  // namespace
}  // namespace wirebird::engine
