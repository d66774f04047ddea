// The client protocol byte by byte. Cases that involve several clients, the log or counters are
// here; all others are in the table.
#include "tests/support/dialect.hh"

#include "tests/broker/world.hh"

#include <algorithm>
#include <string>

namespace wirebird::broker {
namespace {

const std::string no_responders_503 = support::no_responders_for("none", "_INBOX.1 5");

class dialect : public testing::TestWithParam<std::size_t> {
 protected:
  dialect() { around.options_.piece_bytes = GetParam(); }
  /// A client that has sent `json` in CONNECT; empty: no CONNECT.
  client connect(const char* json) {
    if (json != support::nothing) return around.connect(json);
    client one = around.connect();
    static_cast<void>(one.take());
    return one;
  }
  /// A client with the CONNECT of `quiet_json` sends `text`. returns: everything that it receives.
  std::string answer(std::string_view text) { return around.connect_quiet().ask(text); }
  /// The reason for which the broker closes a client that sends `text`.
  std::string reason(const char* connect_json, std::string_view text) {
    client one = connect(connect_json);
    static_cast<void>(one.ask(text));
    EXPECT_FALSE(one.is_open()) << text;
    return around.events.last_reason;
  }
  world around;
};

TEST_P(dialect, answers_each_row_of_the_table) {
  for (const support::dialect_section& section : support::dialect()) {
    for (const support::dialect_row& row : section.rows()) {
      if (GetParam() == 1 && row.input.size() > support::bytewise_input_max) continue;
      client one = connect(row.connect);
      EXPECT_EQ(one.ask(row.input), row.answer) << section.name << ": " << row.name;
      EXPECT_EQ(one.is_open(), row.end == support::then::stays_open)
          << section.name << ": " << row.name;
      if (one.is_open()) one.on_wire().reset();
      around.settle();
    }
  }
}

TEST_P(dialect, info_ends_with_a_blank_before_the_line_end) {
  const std::string info = around.connect().take();
  EXPECT_TRUE(info.starts_with("INFO {\"server_id\":\"NTEST\"")) << info;
  EXPECT_TRUE(info.ends_with("} \r\n")) << info;
  EXPECT_NE(info.find("\"client_id\":4,\"client_ip\":\"10.0.0.2\""), std::string::npos) << info;
}

TEST_P(dialect, closed_clients_are_logged_with_the_reason) {
  using support::nothing;
  using support::ordinary;
  EXPECT_EQ(reason(ordinary, "Z"), "Protocol Violation");
  EXPECT_EQ(reason(ordinary, "PUB foo\r\n"), "Protocol Violation");
  EXPECT_EQ(reason(ordinary, "-ERR 'go away'\r\n"), "Parse Error");
  EXPECT_EQ(reason(ordinary, "PUB foo 1048577\r\n"), "Maximum Message Payload Exceeded");
  EXPECT_TRUE(std::ranges::any_of(around.events.lines, [](const std::string& line) {
    return line.ends_with("maximum payload exceeded: 1048577 vs 1048576");
  }));
  EXPECT_EQ(reason(ordinary, "SUB " + std::string(4095, 'a') + " 1\r\n"),
            "Maximum Control Line Exceeded");
  EXPECT_EQ(reason(nothing, "CONNECT {\"protocol\":2}\r\n"), "Bad Client Protocol Version");
  EXPECT_EQ(reason(nothing, "CONNECT {\"no_responders\":true}\r\n"),
            "No Responders Requires Headers");
  EXPECT_EQ(reason(nothing, "CONNECT {\"account\":\"A\"}\r\n"), "Authentication Failure");
}

TEST_P(dialect, queue_name_is_one_group_across_subjects) {
  const std::string got = answer("SUB m g1 1\r\nSUB > g1 2\r\nPUB m 0\r\n\r\n");
  EXPECT_TRUE(got == "MSG m 1 0\r\n\r\n" || got == "MSG m 2 0\r\n\r\n") << got;
}

TEST_P(dialect, a_503_goes_only_to_the_inbox_of_the_requester) {
  client other = around.connect_quiet();
  other.send("SUB _INBOX.1 5\r\n");
  EXPECT_EQ(answer("PUB none _INBOX.1 0\r\n\r\n"), "");
  EXPECT_EQ(other.take(), "");
  EXPECT_EQ(answer("SUB _INBOX.* 5\r\nPUB none _INBOX.1 0\r\n\r\n"), no_responders_503);
  EXPECT_EQ(around.counts().no_responders.value(), 1U);
}

TEST_P(dialect, a_client_without_headers_gets_the_payload_alone) {
  client plain = around.connect(support::plain);
  plain.send("SUB foo 1\r\n");
  static_cast<void>(answer("HPUB foo r 22 24\r\nNATS/1.0\r\nBar: Baz\r\n\r\nhi\r\n"));
  EXPECT_EQ(plain.take(), "MSG foo 1 r 2\r\nhi\r\n");
  EXPECT_EQ(plain.ask("HPUB foo 2 4\r\nabhi\r\n"), "");
  EXPECT_FALSE(plain.is_open());
  EXPECT_EQ(around.counts().headers_not_agreed.value(), 1U);
}

TEST_P(dialect, refused_publishes_count_as_received) {
  client loud = around.connect("{}");
  EXPECT_EQ(loud.ask("PUB _GR_.a\"b\\c\xff\x01\tx 0\r\n\r\n").substr(0, 70),
            "-ERR 'Permissions Violation for Publish to \"_GR_.a\\\"b\\\\c\\xff\\x01\"'\r\n");
  EXPECT_EQ(around.counts().in_msgs.value(), 1U);
  EXPECT_EQ(around.counts().out_msgs.value(), 0U);
}

INSTANTIATE_TEST_SUITE_P(, dialect, testing::Values(std::size_t{65536}, std::size_t{1}),
                         [](const auto& pieces) {
                           return pieces.param == 1 ? "byte_by_byte" : "whole";
                         });

}  // namespace
}  // namespace wirebird::broker
