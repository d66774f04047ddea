#include "control/server/log/log_file.hh"

#include "control/server/log/log_stream.hh"
#include "tests/support/scratch_folder.hh"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::agent {
namespace {

using testing::HasSubstr;

class log_file : public testing::Test {
 protected:
  [[nodiscard]] std::string path() const { return folder_ / "log"; }
  [[nodiscard]] std::string content() const {
    std::ifstream file(path());
    return {std::istreambuf_iterator<char>(file), {}};
  }
  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> found;
    for (const auto& one : std::filesystem::directory_iterator(folder_))
      found.push_back(one.path().filename());
    std::ranges::sort(found);
    return found;
  }
  /// Writes one line at second `second`.
  static int write(log_target& to, const std::string& text, int second = 0) {
    const std::chrono::system_clock::time_point at{std::chrono::seconds(1'000'000'000 + second)};
    return to.write({log_level::info, false, at, text});
  }

  const support::scratch_folder scratch_;
  const std::filesystem::path folder_ = scratch_.path();
};

TEST_F(log_file, comes_back_after_it_was_deleted) {
  for (const std::uint64_t limit : {0U, 1000U}) {
    const auto made = open_log_file({path(), limit});
    EXPECT_EQ(write(*made.value(), "one"), 0);
    std::filesystem::remove(path());
    EXPECT_EQ(write(*made.value(), "two"), 0);
    EXPECT_THAT(content(), HasSubstr("two"));
  }
}

TEST_F(log_file, begins_anew_at_its_limit_although_it_was_moved_away) {
  const auto made = open_log_file({path(), 100});
  EXPECT_EQ(write(*made.value(), "one"), 0);
  std::filesystem::rename(path(), folder_ / "elsewhere");
  EXPECT_EQ(write(*made.value(), std::string(100, 'x')), 0);
  EXPECT_EQ(write(*made.value(), "two"), 0);
  EXPECT_THAT(content(), HasSubstr("two"));
}

TEST_F(log_file, keeps_as_many_files_as_wanted_and_no_other_file_goes) {
  const std::vector<std::string> others{"log.old", "log.2026.01.01", "other"};
  for (const std::string& name : others) std::ofstream(folder_ / name) << "x";
  const auto made = open_log_file({path(), 100, 3});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(write(*made.value(), std::string(200, 'x'), i), 0);
  std::vector<std::string> left = names();
  for (const std::string& name : others) EXPECT_EQ(std::erase(left, name), 1U) << name;
  ASSERT_EQ(left.size(), 3U);
  EXPECT_TRUE(is_backup_of("log", left[1]) && is_backup_of("log", left[2]));
  EXPECT_THAT(content(), HasSubstr("Purged log file \"log."));
}

TEST_F(log_file, tells_when_the_disk_is_full) {
  const auto made = open_log_file({"/dev/full"});
  ASSERT_TRUE(made) << made.error();
  EXPECT_EQ(write(*made.value(), "lost"), ENOSPC);
}

TEST_F(log_file, waits_for_the_reader_of_a_pipe_that_others_made_non_blocking) {
  int ends[2];
  ASSERT_EQ(::pipe2(ends, O_CLOEXEC | O_NONBLOCK), 0);
  const std::string line(300'000, 'x');  // more than a pipe holds
  std::thread writer([&] { EXPECT_EQ(line_stream().write(ends[1], line), 0); });
  std::string got;
  ::fcntl(ends[0], F_SETFL, 0);
  while (got.size() < line.size()) {
    char piece[4096];
    const ssize_t count = ::read(ends[0], piece, sizeof piece);
    ASSERT_GT(count, 0);
    got.append(piece, static_cast<std::size_t>(count));
  }
  writer.join();
  EXPECT_EQ(got, line);
  ::close(ends[0]);
  ::close(ends[1]);
}

}  // namespace
}  // namespace wirebird::agent
