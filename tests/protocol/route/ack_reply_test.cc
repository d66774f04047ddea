#include "protocol/route/ack_reply.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(ack_reply, stream_consumer_and_subject_may_hold_the_separator) {
  for (const std::string ack : {"$JS.ACK.S.C.1.1.1.1.0", "$JS.ACK.S@1.C@2.1.1.1.1.0",
                                "$JS.ACK.d@0.hash.S@1.C@2.1.1.1.1.0"}) {
    EXPECT_FALSE(names_subject(ack));
    EXPECT_FALSE(names_subject(ack + "@"));
    for (const char* subject : {"a", "@", "a@", "mail.alice@example.com"}) {
      const std::string reply = ack + "@" + subject;
      ASSERT_TRUE(names_subject(reply));
      EXPECT_EQ(split_ack_reply(reply).subject, subject);
      EXPECT_EQ(split_ack_reply(reply).reply, ack);
    }
  }
}

}  // namespace
}  // namespace wirebird::protocol
