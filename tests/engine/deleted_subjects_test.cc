#include "dataplane/engine/deleted_subjects.hh"

#include <cstddef>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

std::string stream_with(const std::string& subject) {
  return R"({"name":"S","subjects":["unrelated",")" + subject + R"("]})";
}

TEST(deleted_subjects, a_withdrawal_counts_only_during_a_deletion) {
  deleted_subjects subjects;
  subjects.on_withdrawn("before", 10);
  {
    deleted_subjects::open_call first = subjects.begin_deletion();
    const deleted_subjects::open_call second = subjects.begin_deletion();
    first.reset();
    subjects.on_withdrawn("during", 20);
    subjects.on_withdrawn("$JS.ACK.S.C.>", 20);
  }
  subjects.on_withdrawn("after", 30);
  EXPECT_EQ(subjects.position_before(stream_with("during")), 20U);
  for (const char* const other : {"before", "after", "$JS.ACK.>"})
    EXPECT_EQ(subjects.position_before(stream_with(other)), 0U) << other;
}

TEST(deleted_subjects, a_stream_follows_the_latest_subject_that_it_overlaps_until_that_is_read) {
  deleted_subjects subjects;
  const deleted_subjects::open_call deletion = subjects.begin_deletion();
  subjects.on_withdrawn("orders.*", 10);
  subjects.on_withdrawn("NAME", 20);
  subjects.on_withdrawn("bills.new", 30);
  EXPECT_EQ(subjects.position_before(stream_with("orders.new")), 10U);
  EXPECT_EQ(subjects.position_before(stream_with("*.new")), 30U);
  EXPECT_EQ(subjects.position_before(R"({"name":"NAME"})"), 20U);
  EXPECT_EQ(subjects.position_before(R"({"name":"NAME","subjects":["other"]})"), 0U);
  subjects.on_confirmed(20);
  EXPECT_EQ(subjects.position_before(stream_with("orders.new")), 0U);
  EXPECT_EQ(subjects.position_before(stream_with("bills.>")), 30U);
  subjects.on_confirmed(30);
  EXPECT_TRUE(subjects.empty());
}

TEST(deleted_subjects, a_request_that_the_engine_will_refuse_does_not_wait) {
  deleted_subjects subjects;
  const deleted_subjects::open_call deletion = subjects.begin_deletion();
  subjects.on_withdrawn(">", 10);
  for (const char* const body : {"", "{", "{}", R"({"subjects":7})", R"({"subjects":["a..b"]})"})
    EXPECT_EQ(subjects.position_before(body), 0U) << body;
}

TEST(deleted_subjects, beyond_its_limits_every_stream_waits) {
  deleted_subjects subjects;
  const deleted_subjects::open_call deletion = subjects.begin_deletion();
  constexpr std::size_t limit = deleted_subjects::subjects_max;
  for (std::size_t i = 1; i <= limit; ++i) subjects.on_withdrawn(std::to_string(i), i);
  std::string many = "other";
  for (std::size_t i = 2; i < deleted_subjects::comparisons_max / limit; ++i)
    many += R"(","other)" + std::to_string(i);
  EXPECT_EQ(subjects.position_before(stream_with(many)), 0U);
  EXPECT_EQ(subjects.position_before(stream_with(many + R"(","one.more)")), limit);
  subjects.on_withdrawn("last", limit + 1);
  EXPECT_EQ(subjects.position_before(stream_with("other")), limit + 1);
}

}  // namespace
}  // namespace wirebird::engine
