#include "protocol/base64.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(base64, test_vectors_of_rfc_4648_go_both_ways) {
  for (const auto& [bytes, text] : {std::pair<std::string, std::string>{"", ""},
                                    {"f", "Zg=="},
                                    {"fo", "Zm8="},
                                    {"foo", "Zm9v"},
                                    {"foob", "Zm9vYg=="},
                                    {"fooba", "Zm9vYmE="},
                                    {"foobar", "Zm9vYmFy"},
                                    {"\xff\xfe\xfd", "//79"},
                                    {std::string(4, '\0'), "AAAAAA=="}}) {
    EXPECT_EQ(to_base64(bytes), text);
    EXPECT_EQ(from_base64(text), bytes);
    EXPECT_EQ(from_base64(text.substr(0, text.find('='))), bytes);
  }
}

TEST(base64, each_alphabet_has_its_own_last_two_letters) {
  EXPECT_EQ(from_base64("+/8="), "\xfb\xff");
  EXPECT_EQ(from_base64("-_8", base64_alphabet::url), "\xfb\xff");
}

TEST(base64, any_other_character_is_an_error_wherever_it_stands) {
  const std::string common = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  for (const auto& [alphabet, letters] :
       {std::pair{base64_alphabet::standard, common + "+/"}, {base64_alphabet::url, common + "-_"}})
    for (std::size_t at = 0; at < 8; ++at)
      for (int code = 0; code < 256; ++code) {
        std::string text = "Zm9vYmFy";
        text[at] = static_cast<char>(code);
        EXPECT_EQ(from_base64(text, alphabet).has_value(),
                  letters.contains(text[at]) || text.ends_with('='))
            << at << ' ' << code;
      }
  for (const std::string_view text : {"    Zm9v", "Zm9v\r\n\r\n", "Zm9v----", "Zm9vY", "Zg==Zg=="})
    EXPECT_EQ(from_base64(text), std::nullopt) << text;
}

}  // namespace
}  // namespace wirebird::protocol
