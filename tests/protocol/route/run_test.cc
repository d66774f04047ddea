#include "protocol/publish_run.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/route/queue_run.hh"
#include "tests/protocol/route/transcript.hh"

#include <memory>
#include <random>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

/// Reads a run from memory of exactly the size of the text.
class routed_reading {
 public:
  explicit routed_reading(std::string_view text, const limits& allowed = route_limits)
      : size_(text.size()), memory_(std::make_unique<char[]>(text.size())) {
    text.copy(memory_.get(), text.size());
    run = reader.read_routed({memory_.get(), text.size()}, allowed, publish_run::messages_max);
  }
  void read_for_groups(const limits& allowed = route_limits) {
    run = groups_.read({memory_.get(), size_}, allowed, reader);
  }
  /// The input behind the run, or behind a part of it.
  [[nodiscard]] std::string_view behind(const publish_run& read) const {
    const char* const end = read.text() + read.text_bytes();
    return {end, static_cast<std::size_t>(memory_.get() + size_ - end)};
  }

 private:
  std::size_t size_;
  std::unique_ptr<char[]> memory_;
  queue_run_reader groups_;

 public:
  publish_reader reader;
  routed_run run;
};

/// What transcribe_route() says of the same messages.
std::string transcript_of(std::string_view account, const publish_run& run,
                          std::string_view queues = {}) {
  std::string out;
  for (std::size_t i = 0; i < run.size(); ++i) {
    const publish_run::message& each = run[i];
    const route_message_op op{.account = account,
                              .subject = run.subject(),
                              .reply = run.reply(i),
                              .queues = queues,
                              .header_size = each.header_size,
                              .total_size = each.total_size,
                              .has_headers = run.has_headers()};
    out += text_of(op) + "\npayload ";
    out.append(run.text() + each.payload(), each.total_size) += "\n";
  }
  return out;
}

TEST(routed_run, takes_messages_of_one_account_and_subject_together) {
  const routed_reading one(
      "RMSG $G foo 5\r\nhello\r\nRMSG $G foo r 2\r\nhi\r\nRMSG $G fob 0\r\n\r\n");
  ASSERT_EQ(one.run.messages.size(), 2U);
  EXPECT_EQ(one.run.account, "$G");
  EXPECT_EQ(one.run.messages.subject(), "foo");
  EXPECT_EQ(one.run.messages.reply(1), "r");
  EXPECT_EQ(one.behind(one.run.messages), "RMSG $G fob 0\r\n\r\n");
  EXPECT_EQ(routed_reading("RMSG A foo 0\r\n\r\nRMSG B foo 0\r\n\r\n").run.messages.size(), 1U);
  EXPECT_EQ(routed_reading("HMSG A foo 1 1\r\nx\r\nHMSG A foo 1 1\r\ny\r\n").run.messages.size(),
            2U);
}

TEST(routed_run, the_tail_is_what_follows_the_sid_in_msg) {
  const routed_reading one("HMSG account.long foo r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
  ASSERT_EQ(one.run.messages.size(), 1U);
  const publish_run::message& only = one.run.messages[0];
  EXPECT_EQ(std::string_view(one.run.messages.text() + only.tail, only.tail_bytes),
            "r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
}

TEST(routed_run, the_rest_of_a_run_is_a_run) {
  routed_reading one("RMSG $G foo 1\r\na\r\nRMSG $G foo 1\r\nb\r\nRMSG $G foo 1\r\nc\r\n");
  publish_run first = one.run.messages;
  first.keep(1);
  EXPECT_EQ(one.behind(first), "RMSG $G foo 1\r\nb\r\nRMSG $G foo 1\r\nc\r\n");
  const publish_run rest = one.reader.rest_of(one.run.messages, 1);
  EXPECT_EQ(transcript_of("$G", rest),
            "message account $G subject foo size 1\npayload b\n"
            "message account $G subject foo size 1\npayload c\n");
  EXPECT_EQ(one.behind(rest), "");
  const publish_run last = one.reader.rest_of(rest, 1);
  EXPECT_EQ(transcript_of("$G", last), "message account $G subject foo size 1\npayload c\n");
}

TEST(routed_run, leaves_everything_else_to_the_parser) {
  for (const std::string_view text :
       {"", "R", "RMSG", "RMSG $G", "RMSG $G foo", "RMSG $G foo 2\r\nh", "RMSG $G foo 2\r\nhix\n",
        "RMSG $G foo | q 0\r\n\r\n", "RMSG $G foo + r q 0\r\n\r\n", "rmsg $G foo 0\r\n\r\n",
        "RMSG  $G foo 0\r\n\r\n", "RMSG $G  foo 0\r\n\r\n", "RMSG $G 0\r\n\r\n",
        "PUB foo 0\r\n\r\n", "HMSG $G foo 0 0\r\n\r\n", "HMSG $G foo 2 1\r\nx\r\n",
        "RS+ $G foo\r\n"})
    EXPECT_TRUE(routed_reading(text).run.messages.empty()) << text;
  EXPECT_TRUE(
      routed_reading("RMSG $G a 31\r\n0123456789012345678901234567890\r\n", small_route_limits)
          .run.messages.empty());
}

TEST(routed_run, ends_before_a_reply_that_names_another_subject) {
  const routed_reading one(
      "RMSG $G d $JS.ACK.S 0\r\n\r\nRMSG $G d $JS.ACK.S.C.1.1.1.1.0@a 0\r\n\r\n");
  EXPECT_EQ(one.run.messages.size(), 1U);
  EXPECT_EQ(one.behind(one.run.messages), "RMSG $G d $JS.ACK.S.C.1.1.1.1.0@a 0\r\n\r\n");
}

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

TEST(routed_run, has_only_one_message_if_its_reply_names_another_subject) {
  const routed_reading one("RMSG $G d $JS.ACK.S.C.1.1.1.1.0@a 0\r\n\r\nRMSG $G d 0\r\n\r\n");
  EXPECT_EQ(one.run.messages.size(), 1U);
  EXPECT_EQ(one.behind(one.run.messages), "RMSG $G d 0\r\n\r\n");
}

/// A random message; mostly like the one before.
std::string random_message(std::mt19937_64& random) {
  const auto below = [&](std::size_t bound) { return random() % bound; };
  const bool has_headers = below(4) == 0;
  std::string out = has_headers ? "HMSG " : "RMSG ";
  out += below(8) == 0 ? "A " : "$G ";
  out += below(8) == 0 ? "b " : "foo ";
  if (below(8) == 0) out += "+ ";
  if (below(8) == 0) out += "| ";
  if (below(4) == 0) out += "reply ";
  const std::size_t size = below(4) == 0 ? 5000 * below(2) + below(30) : 5;
  if (has_headers) out += std::to_string(below(size + 2)) + " ";
  return out + std::to_string(size) + "\r\n" + std::string(size, 'x') + "\r\n";
}

TEST(routed_run, reads_the_same_messages_as_the_parser) {
  constexpr std::uint64_t seed = 149;
  SCOPED_TRACE(seed);
  std::mt19937_64 random(seed);
  std::size_t messages = 0;
  for (int round = 0; round < 3000; ++round) {
    std::string text;
    for (int i = 0; i < 8; ++i) text += random_message(random);
    text.resize(text.size() - random() % 12);
    const routed_reading one(text);
    const publish_run& run = one.run.messages;
    if (run.empty()) continue;
    messages += run.size();
    const std::string_view taken(text.data(), text.size() - one.behind(run).size());
    ASSERT_EQ(one.run.input_bytes(run), taken.size());
    ASSERT_EQ(transcript_of(one.run.account, run), transcribe_route(route_limits, {taken}))
        << "round " << round;
  }
  EXPECT_GT(messages, 3000U);
}

TEST(queue_run, takes_messages_for_the_same_groups_together) {
  const std::string same = "RMSG $G a | q p 1\r\nx\r\nRMSG $G a + r q p 2\r\nyy\r\n";
  for (const char* other : {"| q 0", "| q p 7 0", "+ $JS.ACK.S.C.1.1.1.1.0@b q p 0", "0"}) {
    routed_reading one(same + "RMSG $G a " + other + "\r\n\r\n");
    one.read_for_groups();
    const publish_run& run = one.run.messages;
    EXPECT_EQ(std::string_view(run.text(), run.text_bytes()),
              "PUB a 1\r\nx\r\nPUB a r 2\r\nyy\r\n");
    EXPECT_EQ(one.run.queues, "q p");
    EXPECT_EQ(one.run.input_bytes(run), same.size());
  }
}

TEST(queue_run, reads_the_same_messages_as_the_parser_whatever_byte_is_wrong) {
  for (const std::string whole :
       {"RMSG $G a | q 1\r\nx\r\nRMSG $G a + 12 q 2\r\nyy\r\nRMSG $G a | q 0\r\n\r\n",
        "HMSG $G a + r 7 q 1 1\r\nx\r\nHMSG $G a | 7 q 1 2\r\nyy\r\n"}) {
    for (std::size_t at = 0; at < whole.size(); ++at) {
      for (const char byte : std::string_view(" \t\r\n+|01q\1")) {
        for (const std::size_t replaced : {std::size_t{0}, std::size_t{1}, whole.size()}) {
          const std::string text = std::string(whole).replace(at, replaced, 1, byte);
          routed_reading one(text);
          one.read_for_groups();
          const routed_run& found = one.run;
          if (found.messages.empty()) continue;
          const std::string taken = text.substr(0, found.input_bytes(found.messages));
          ASSERT_EQ(transcript_of(found.account, found.messages, found.queues),
                    transcribe_route(route_limits, {taken}));
        }
      }
    }
  }
}

}  // namespace
}  // namespace wirebird::protocol
