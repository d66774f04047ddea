// A queue message that a member here may not get, beside peers that forget its passes.
#include "dataplane/broker/message/refusal_marks.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

/// returns: how often a message that begins with these sizes can be marked.
std::size_t marks_until_full(std::string body) {
  for (std::size_t added = 0;; ++added) {
    const std::string whole = body + "\r\n\r\n";
    protocol::batch_item item{.subject = "a",
                              .reply = "",
                              .body = whole.data(),
                              .body_bytes = static_cast<std::uint32_t>(whole.size())};
    const refusal_marks marks(item);
    if (!marks.has_room()) return added;
    marks.strip(item);
    body = std::string(marks.count() + 1, '0').append(item.body, item.body_bytes - 4);
    EXPECT_LE(body.substr(0, body.find(' ')).size(), 9U);
  }
}

TEST(refusal_marks, fill_the_first_size_of_a_message) {
  EXPECT_EQ(marks_until_full("0"), 7U);
  EXPECT_EQ(marks_until_full("100"), 5U);
  EXPECT_EQ(marks_until_full("1048576"), 1U);
  EXPECT_EQ(marks_until_full("67108864"), 1U);
  EXPECT_EQ(marks_until_full("100000000"), 0U);
  EXPECT_EQ(marks_until_full("12 1048576"), 6U);
}

TEST(refusal_marks, are_not_the_padding_of_a_library) {
  EXPECT_EQ(marks_until_full("000000100"), 5U);
  EXPECT_EQ(marks_until_full("000000000"), 7U);
}

}  // namespace
}  // namespace wirebird::broker
