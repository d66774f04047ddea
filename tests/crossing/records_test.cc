#include "dataplane/crossing/records.hh"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::crossing {
namespace {

std::vector<std::uint8_t> written(const message& what) {
  std::vector<std::uint8_t> record(size_of(what));
  write(record, what);
  return record;
}

void expect_same(const message& read, const message& wrote) {
  EXPECT_EQ(as_text(read.layout), as_text(wrote.layout));
  EXPECT_EQ(read.text, wrote.text);
  EXPECT_EQ(read.to_plain, wrote.to_plain);
  EXPECT_EQ(read.is_watched, wrote.is_watched);
  EXPECT_EQ(read.does_not_wait, wrote.does_not_wait);
  EXPECT_EQ(read.tried, wrote.tried);
  EXPECT_EQ(read.origin_worker, wrote.origin_worker);
  EXPECT_EQ(read.origin, wrote.origin);
  EXPECT_EQ(read.question, wrote.question);
  EXPECT_EQ(read.received, wrote.received);
  EXPECT_EQ(read.groups, wrote.groups);
  EXPECT_EQ(read.pieces.data(), wrote.pieces.data());
  EXPECT_EQ(read.pieces.size(), wrote.pieces.size());
}

message plain(std::string_view text) {
  message what;
  what.layout = as_bytes("four");
  what.text = text;
  what.to_plain = true;
  what.origin_worker = 63;
  what.origin = ~std::uint64_t{0};
  what.received = instant(std::chrono::hours(5));
  return what;
}

TEST(records, plain_messages_take_half_a_line_beside_layout_and_text) {
  const message what = plain("PUB a 5 hello");
  const auto record = written(what);
  EXPECT_EQ(record.size(), 32U + 4 + 13);
  EXPECT_EQ(kind_of(record), record_kind::message);
  expect_same(read_message(record), what);
  EXPECT_EQ(read_message(record).layout.data(), record.data() + 32) << "aligned as the record";
}

TEST(records, what_few_messages_have_comes_across_too) {
  const auto with = [](auto change) {
    message what = plain("PUB a 5 hello");
    change(what);
    const auto record = written(what);
    expect_same(read_message(record), what);
    EXPECT_EQ((read_message(record).layout.data() - record.data()) % 8, 0);
  };
  const std::vector<slice> pieces(3);
  std::string groups;
  append_name(groups, "first");
  append_name(groups, "second");
  with([](message& what) { what.is_watched = true; });
  with([](message& what) { what.does_not_wait = true; });
  with([](message& what) { what.tried = 5; });
  with([](message& what) { what.question = 7; });
  with([](message& what) { what.to_plain = false; });
  with([&](message& what) { what.groups = groups; });
  with([&](message& what) { what.pieces = pieces, what.text = {}; });
}

TEST(records, names_of_groups_come_off_in_order) {
  std::string names;
  append_name(names, "a");
  append_name(names, std::string(300, 'b'));
  std::string_view left = names;
  EXPECT_EQ(take_name(left), "a");
  EXPECT_EQ(take_name(left), std::string(300, 'b'));
  EXPECT_TRUE(left.empty());
}

TEST(records, interest_and_refusals_come_across) {
  std::vector<std::uint8_t> record;
  const interest wanted{"a.*", "group", 3, true};
  record.resize(size_of(wanted));
  write(record, wanted);
  EXPECT_EQ(kind_of(record), record_kind::interest);
  EXPECT_EQ(read_interest(record).subject, "a.*");
  EXPECT_EQ(read_interest(record).queue, "group");
  EXPECT_EQ(read_interest(record).members, 3U);
  EXPECT_TRUE(read_interest(record).filtered);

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
