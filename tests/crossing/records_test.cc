#include "dataplane/crossing/records.hh"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::crossing {
namespace {

TEST(records, interest_and_refusals_come_across) {
  std::vector<std::uint8_t> record;
  const interest wanted{"a.*", "group", 3, true, {}, true, "a.b a.c"};
  record.resize(size_of(wanted));
  write(record, wanted);
  EXPECT_EQ(kind_of(record), record_kind::interest);
  EXPECT_EQ(read_interest(record).subject, "a.*");
  EXPECT_EQ(read_interest(record).queue, "group");
  EXPECT_EQ(read_interest(record).members, 3U);
  EXPECT_TRUE(read_interest(record).filtered);
  EXPECT_TRUE(read_interest(record).replaces_denied);
  EXPECT_EQ(read_interest(record).denied, "a.b a.c");

  const no_responders none{11, 12, "inbox", "service"};
  record.resize(size_of(none));
  write(record, none);
  EXPECT_EQ(kind_of(record), record_kind::no_responders);
  EXPECT_EQ(read_no_responders(record).origin, 11U);
  EXPECT_EQ(read_no_responders(record).question, 12U);
  EXPECT_EQ(read_no_responders(record).reply, "inbox");
  EXPECT_EQ(read_no_responders(record).subject, "service");
}

TEST(records, what_subscribers_that_lag_tell_publishers_comes_across) {
  std::vector<std::uint8_t> record;
  const backpressure halt{13, 14, 15, 16, 17};
  record.resize(size_of(halt));
  write(record, halt);
  EXPECT_EQ(kind_of(record), record_kind::backpressure);
  EXPECT_EQ(read_backpressure(record).publisher, 13U);
  EXPECT_EQ(read_backpressure(record).subscriber, 14U);
  EXPECT_EQ(read_backpressure(record).rate, 15U);
  EXPECT_EQ(read_backpressure(record).offered, 16U);
  EXPECT_EQ(read_backpressure(record).nanoseconds, 17U);

  const resume on{18};
  record.resize(size_of(on));
  write(record, on);
  EXPECT_EQ(kind_of(record), record_kind::resume);
  EXPECT_EQ(read_resume(record).subscriber, 18U);

  const pace shown{19, 20, 21};
  record.resize(size_of(shown));
  write(record, shown);
  EXPECT_EQ(kind_of(record), record_kind::pace);
  EXPECT_EQ(read_pace(record).publisher, 19U);
  EXPECT_EQ(read_pace(record).subscriber, 20U);
  EXPECT_EQ(read_pace(record).rate, 21U);
}

}  // namespace
}  // namespace wirebird::crossing
