#include "protocol/text_file.hh"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird {
namespace {

struct text_file : testing::Test {
  std::string path = testing::TempDir() + "wirebird-text-file-" + std::to_string(getpid());

  void TearDown() override { std::filesystem::remove(path); }

  /// returns: the text, or the error behind an exclamation mark.
  [[nodiscard]] std::string outcome(text_file_options how = {}) const {
    const auto text = read_text_file(path, how);
    return text ? *text : '!' + text.error();
  }
  [[nodiscard]] std::string outcome_of(std::string_view bytes) const {
    std::ofstream(path, std::ios::binary) << bytes;
    return outcome();
  }
};

TEST_F(text_file, each_kind_of_line_end_makes_one_line) {
  EXPECT_EQ(outcome_of("a\nb\r\nc\rd"), "a\nb\nc\nd");
  EXPECT_EQ(outcome_of("\r\r\n\n\r"), "\n\n\n\n");
  EXPECT_EQ(outcome_of(""), "");
}

TEST_F(text_file, a_byte_order_mark_is_dropped_only_at_the_start_of_a_line) {
  EXPECT_EQ(outcome_of("\ufeffone\r\n\ufefftwo \ufeff"), "one\ntwo \ufeff");
  EXPECT_EQ(outcome_of("\ufeff"), "");
}

TEST_F(text_file, spaces_and_bytes_of_other_encodings_stay) {
  EXPECT_EQ(outcome_of(" gr\xfcn\t\n\n"), " gr\xfcn\t\n\n");
}

TEST_F(text_file, a_nul_byte_is_refused_with_its_likely_cause) {
  using namespace std::string_view_literals;
  for (const std::string_view bytes : {"\xff\xfep\0w\0"sv, "\0p\0w"sv, "pw\n\0"sv})
    EXPECT_EQ(outcome_of(bytes),
              "!has a NUL byte, so it may be UTF-16 or binary: save it as UTF-8 text");
}

TEST_F(text_file, the_size_is_limited) {
  const std::string largest(std::size_t{1} << 20, 'x');
  EXPECT_EQ(outcome_of(largest).size(), largest.size());
  EXPECT_EQ(outcome_of(largest + 'x'), "!file too large: the limit is 1 MiB");
  EXPECT_EQ(outcome({.mebibytes_max = 2}).size(), largest.size() + 1);
}

TEST_F(text_file, what_is_no_file_is_named) {
  EXPECT_EQ(outcome(), "!no such file or directory");
  std::filesystem::create_directory(path);
  EXPECT_EQ(outcome(), "!is a directory");
  std::filesystem::remove(path);
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  EXPECT_EQ(outcome({.may_wait = false}), "!is a FIFO, which only a start can read");
}

}  // namespace
}  // namespace wirebird
