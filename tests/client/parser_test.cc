// The client's fast parser must agree with its general one on all input that it accepts.
#include "tests/client/parser_comparison.hh"

#include <cstddef>
#include <random>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::client {
namespace {

using namespace std::string_view_literals;

class message_maker {
 public:
  [[nodiscard]] std::size_t below(std::size_t limit) { return choices_() % limit; }

  /// A valid message as a server spells it. Words may consist of digits, as sizes do.
  [[nodiscard]] std::string plain() {
    const bool has_headers = below(3) == 0;
    const std::size_t header_size = has_headers ? below(30) : 0;
    const std::size_t total_size = header_size + below(below(4) == 0 ? 1200 : 12);
    std::string text = (has_headers ? "HMSG " : "MSG ") + word() + ' ' +
                       std::to_string(below(below(2) == 0 ? 10 : 1'000'000'000)) + ' ';
    if (below(2) == 0) text += word() + ' ';
    if (has_headers) text += std::to_string(header_size) + ' ';
    return text + std::to_string(total_size) + "\r\n" + letters("ab \r\n1", total_size) + "\r\n";
  }

  /// Inserts, replaces or removes one byte, mostly in the control line.
  void damage(std::string& text) {
    const std::size_t at = below(below(4) == 0 ? text.size() : text.find('\n') % text.size() + 1);
    text.replace(at, below(2), letters(" \t\r\n\0019Hm-+\xff"sv, below(2)));
  }

 private:
  std::string word() {
    return letters(below(3) == 0 ? "0123456789" : "ab.$_7!\x7f\x80\xff", 1 + below(70));
  }
  std::string letters(std::string_view alphabet, std::size_t count) {
    std::string text;
    while (text.size() < count) text += alphabet[below(alphabet.size())];
    return text;
  }

  std::mt19937_64 choices_{1};
};

TEST(plain_messages, all_that_servers_send_take_the_fast_parser) {
  message_maker make;
  for (int i = 0; i < 5000; ++i) {
    const std::string text = make.plain();
    ASSERT_EQ(compare_parsers(text), parser_verdict::same) << text;
    ASSERT_EQ(compare_parsers(text + "PING\r\n"), parser_verdict::same) << text;
  }
}

TEST(plain_messages, the_parsers_agree_on_every_prefix) {
  message_maker make;
  for (int i = 0; i < 300; ++i) {
    const std::string text = make.plain();
    for (std::size_t size = 0; size < text.size(); ++size)
      ASSERT_NE(compare_parsers(std::string_view(text).substr(0, size)), parser_verdict::different)
          << text.substr(0, size);
  }
}

TEST(plain_messages, the_parsers_agree_on_damaged_messages) {
  message_maker make;
  std::size_t declined = 0;
  constexpr std::size_t trials = 30'000;
  for (std::size_t i = 0; i < trials; ++i) {
    std::string text = make.plain();
    for (std::size_t left = 1 + make.below(3); left > 0; --left) make.damage(text);
    const parser_verdict verdict = compare_parsers(text);
    ASSERT_NE(verdict, parser_verdict::different) << text;
    if (verdict == parser_verdict::declined) ++declined;
  }
  EXPECT_GT(declined, trials / 10);
  EXPECT_LT(declined, trials - trials / 10);
}

TEST(plain_messages, other_spellings_reach_the_general_parser) {
  for (const std::string_view text :
       {"msg a 7 2\r\nhi\r\n", "MSG  a\t7 2 \r\nhi\r\n", "MSG a 00000000007 2\r\nhi\r\n"}) {
    EXPECT_EQ(compare_parsers(text), parser_verdict::declined) << text;
    operation found;
    ASSERT_EQ(parse_operation(text, found), text.size()) << text;
    EXPECT_EQ(found.subscription, 7U);
    EXPECT_EQ(found.message.body, "hi");
  }
}

}  // namespace
}  // namespace wirebird::client
