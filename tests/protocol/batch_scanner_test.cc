#include "tests/protocol/scanner_comparison.hh"

#include <utility>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

using item_counts = std::vector<std::uint32_t>;

item_counts items_of(sender from, const std::string& text, const limits& allowed = {},
                     std::size_t item_bytes_max = SIZE_MAX) {
  const scanned found = scan_beside_parser(from, text, allowed, item_bytes_max);
  EXPECT_TRUE(found.agrees) << text;
  return found.counts;
}

std::string equal_publishes(std::size_t count, const std::string& subject, std::size_t size) {
  std::string text;
  for (std::size_t i = 0; i < count; ++i) {
    text += "PUB " + subject + " " + std::to_string(size) + "\r\n";
    text += std::string(size, static_cast<char>('a' + i % 26)) + "\r\n";
  }
  return text;
}

const std::pair<sender, std::string> canonical_messages[] = {
    {sender::client, "PUB a 0\r\n\r\n"},
    {sender::client, "PUB a 7 01\r\nx\r\n"},
    {sender::client, "PUB a.long.subject.of.more.than.32.bytes _INBOX.1 2\r\n\r\n\r\n"},
    {sender::client, "HPUB a 12 13\r\nNATS/1.0\r\n\r\nx\r\n"},
    {sender::client, "HPUB a 1 12 12\r\nNATS/1.0\r\n\r\n\r\n"},
    {sender::route, "RMSG $G a 1\r\nx\r\n"},
    {sender::route, "RMSG $G a r 1\r\nx\r\n"},
    {sender::route, "RMSG $G a | q 2 1\r\nx\r\n"},
    {sender::route, "HMSG $G a + r 3 12 13\r\nNATS/1.0\r\n\r\nx\r\n"},
    {sender::route, "LMSG edge $G a + r q 0 1\r\nx\r\n"},
    {sender::route, "LMSG edge $G a 12 12\r\nNATS/1.0\r\n\r\n\r\n"},
    {sender::leaf, "LMSG a r 0\r\n\r\n"},
    {sender::leaf, "HMSG a | q 12 12\r\nNATS/1.0\r\n\r\n\r\n"},
};

TEST(batch_scanner, takes_the_whole_messages_wherever_the_input_ends) {
  for (const auto& [from, one] : canonical_messages) {
    const std::string text = std::string(one).append(one).append(one);
    for (std::size_t size = 0; size <= text.size(); ++size) {
      const auto whole = static_cast<std::uint32_t>(size / one.size());
      EXPECT_EQ(items_of(from, text.substr(0, size)), item_counts(whole == 0 ? 0 : 1, whole))
          << one;
    }
  }
}

TEST(batch_scanner, agrees_with_the_parser_whichever_byte_is_wrong) {
  for (const auto& [from, one] : canonical_messages) {
    const std::string text = std::string(one).append(one).append(one);
    for (std::size_t at = 0; at < text.size(); ++at) {
      items_of(from, std::string(text).erase(at, 1));
      for (const char wrong : {' ', '\t', '\r', '\n', '0', '9', ':', '+', '|', 'H', '\0', '\xff'}) {
        items_of(from, std::string(text).replace(at, 1, 1, wrong));
        items_of(from, std::string(text).insert(at, 1, wrong));
      }
    }
  }
}

TEST(batch_scanner, begins_an_item_where_the_line_or_the_headers_change) {
  for (std::size_t length = 1; length < 70; ++length) {
    const std::string subject(length, 's');
    EXPECT_EQ(items_of(sender::client, equal_publishes(5, "a" + subject, 3) +
                                           equal_publishes(1, "b" + subject, 3) +
                                           equal_publishes(2, "b" + subject, 4)),
              (item_counts{5, 1, 2}));
  }
  EXPECT_EQ(
      items_of(sender::client, "HPUB a 1 2\r\nAx\r\nHPUB a 1 2\r\nAy\r\nHPUB a 1 2\r\nBy\r\n"),
      (item_counts{2, 1}));
}

TEST(batch_scanner, bounds_an_item) {
  EXPECT_EQ(items_of(sender::client, equal_publishes(batch_scanner::repeats_max + 2, "a", 1)),
            (item_counts{batch_scanner::repeats_max, 2}));
  EXPECT_EQ(items_of(sender::client, equal_publishes(5, "a", 1), {}, 36), (item_counts{3, 2}));
  for (const std::size_t size : {999U, 1000U, 4095U, 4096U, 9999U, 10000U, 65000U})
    EXPECT_EQ(items_of(sender::client, equal_publishes(2, "a", size)).size(),
              size < batch_item::large_size ? 1U : 2U);
}

TEST(batch_scanner, leaves_other_spellings_and_exceeded_limits_to_the_parser) {
  for (const char* const text : {"pub a 1\r\nx\r\n", "PUB  a 1\r\nx\r\n", "PUB a 1 \r\nx\r\n",
                                 "PUB abc 1\nx\r\n", "HPUB a 0 1\r\nx\r\n", "PING\r\nPING\r\n"})
    EXPECT_EQ(items_of(sender::client, text), item_counts{}) << text;
  constexpr limits narrow{.max_control_line = 5, .max_payload = 3};
  EXPECT_EQ(items_of(sender::client, equal_publishes(1, "abc", 3), narrow), item_counts{1});
  EXPECT_EQ(items_of(sender::client, equal_publishes(1, "abcd", 3), narrow), item_counts{});
  EXPECT_EQ(items_of(sender::client, equal_publishes(1, "abc", 4), narrow), item_counts{});
}

}  // namespace
}  // namespace wirebird::protocol
