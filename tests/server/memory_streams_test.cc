#include "control/keeper/engine_report.hh"

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

result<bool> finds_memory_stream_in(const std::string& configuration) {
  return lists_memory_streams(R"({"data":{"account_details":[{"name":"A"},{"stream_detail":[)"
                              R"({"config":{"storage":"file"}},{"config":)" +
                              configuration + "}]}]}}");
}

TEST(memory_streams, only_the_storage_of_a_stream_counts) {
  EXPECT_EQ(finds_memory_stream_in(R"({"storage": "memory"})"), true);
  EXPECT_EQ(finds_memory_stream_in(R"({"storage":"file","metadata":{"storage":"memory"}})"), false);
  EXPECT_EQ(lists_memory_streams(R"({"data":{}})"), false);
}

TEST(memory_streams, an_unexpected_reply_is_an_error) {
  EXPECT_FALSE(finds_memory_stream_in("{}").has_value());
  for (const char* const reply :
       {"", "[]", R"({"data":{)", R"({"error":{"code":500}})", R"({"data":{"account_details":7}})"})
    EXPECT_FALSE(lists_memory_streams(reply)) << reply;
}

}  // namespace
}  // namespace wirebird::agent
