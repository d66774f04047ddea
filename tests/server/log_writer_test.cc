#include "control/server/log/log_writer.hh"

#include "control/server/log/limits.hh"

#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// The state of a fake target, which outlives the writer's thread.
class other_side {
 public:
  /// Accepts no line until resume().
  void stop() { set(true, 0); }
  void resume() { set(false, 0); }
  /// Fails with this errno from now on.
  void refuse(int error) { set(false, error); }

  int take(const std::string& line) {
    std::unique_lock hold(guard_);
    ++asked_;
    changed_.notify_all();
    changed_.wait(hold, [this] { return !stopped_; });
    if (error_ == 0) lines_.push_back(line);
    return error_;
  }
  /// Waits until the `count`th line is offered.
  void wait_until_asked(int count) {
    std::unique_lock hold(guard_);
    changed_.wait(hold, [&] { return asked_ >= count; });
  }
  [[nodiscard]] std::vector<std::string> lines() {
    const std::lock_guard hold(guard_);
    return lines_;
  }

 private:
  void set(bool stopped, int error) {
    const std::lock_guard hold(guard_);
    stopped_ = stopped;
    error_ = error;
    changed_.notify_all();
  }

  std::mutex guard_;
  std::condition_variable changed_;
  bool stopped_ = false;
  int error_ = 0;
  int asked_ = 0;
  std::vector<std::string> lines_;
};

class scripted_target final : public log_target {
 public:
  explicit scripted_target(std::shared_ptr<other_side> to) : to_(std::move(to)) {}
  int write(const log_record& record) override { return to_->take(record.text); }

 private:
  std::shared_ptr<other_side> to_;
};

log_record line(std::string text) {
  return {log_level::info, true, {}, std::move(text)};
}

TEST(log_writer, writes_everything_in_order_before_it_ends) {
  const auto side = std::make_shared<other_side>();
  {
    log_writer writer(std::make_unique<scripted_target>(side));
    for (const char* text : {"a", "b", "c"}) writer.push(line(text));
  }
  EXPECT_THAT(side->lines(), ElementsAre("a", "b", "c"));
}

TEST(log_writer, counts_what_a_stopped_reader_leaves_no_room_for_and_tells_it) {
  const auto side = std::make_shared<other_side>();
  side->stop();
  constexpr int sent = 2000;
  {
    log_writer writer(std::make_unique<scripted_target>(side));
    for (int i = 0; i < sent; ++i) writer.push(line(std::string(log_bytes_max / 1000, 'x')));
    side->resume();
  }
  const std::vector<std::string> lines = side->lines();
  ASSERT_GT(lines.size(), 900U);
  ASSERT_LT(lines.size(), 1100U);
  EXPECT_EQ(lines.back(), std::to_string(sent - (lines.size() - 1)) +
                              " lines of the log are missing here: they came faster than they were "
                              "taken");
}

TEST(log_writer, lines_about_clients_leave_room_for_what_the_server_tells_of_itself) {
  const auto side = std::make_shared<other_side>();
  side->stop();
  {
    log_writer writer(std::make_unique<scripted_target>(side));
    const auto flood = [&writer] {
      for (int i = 0; i < 2000; ++i) {
        log_record about = line(std::string(log_bytes_max / 1000, 'x'));
        about.is_about_client = true;
        writer.push(std::move(about));
      }
    };
    writer.push(line("first"));
    side->wait_until_asked(1);
    flood();
    writer.push(line("control has ended"));
    flood();
    writer.push(line("control is there again"));
    side->resume();
  }
  const std::vector<std::string> lines = side->lines();
  ASSERT_GT(lines.size(), 600U);
  EXPECT_THAT(
      std::vector<std::string>(lines.end() - 4, lines.end()),
      ElementsAre(HasSubstr(" lines of the log are missing here"), "control has ended",
                  HasSubstr("2000 lines of the log are missing here"), "control is there again"));
}

TEST(log_writer, tells_why_lines_are_missing_as_soon_as_there_is_room_on_the_disk) {
  const auto side = std::make_shared<other_side>();
  side->refuse(ENOSPC);
  {
    log_writer writer(std::make_unique<scripted_target>(side));
    for (const char* text : {"a", "b", "c"}) writer.push(line(text));
    side->wait_until_asked(3);
    side->resume();
    writer.push(line("d"));
  }
  const std::vector<std::string> lines = side->lines();
  ASSERT_FALSE(lines.empty());
  EXPECT_THAT(lines.front(),
              HasSubstr(" lines of the log are missing here: no space left on device"));
  EXPECT_EQ(lines.back(), "d");
}

TEST(log_writer, ends_without_a_reader) {
  const auto side = std::make_shared<other_side>();
  side->stop();
  {
    log_writer writer(std::make_unique<scripted_target>(side));
    writer.push(line("a"));
    side->wait_until_asked(1);
    writer.finish(std::chrono::milliseconds(1));
  }
  EXPECT_TRUE(side->lines().empty());
  side->resume();  // lets the writer's thread end
}

TEST(log_writer, begins_behind_the_last_lines_of_the_one_before) {
  const auto side = std::make_shared<other_side>();
  {
    auto first = std::make_unique<log_writer>(std::make_unique<scripted_target>(side));
    for (int i = 0; i < 100; ++i) first->push(line("first"));
    log_writer second(std::make_unique<scripted_target>(side));
    second.follow(std::move(first));
    second.push(line("second"));
  }
  ASSERT_EQ(side->lines().size(), 101U);
  EXPECT_EQ(side->lines().back(), "second");
}

TEST(log_writer, begins_although_the_one_before_hangs) {
  const auto stuck = std::make_shared<other_side>();
  const auto side = std::make_shared<other_side>();
  stuck->stop();
  {
    auto first = std::make_unique<log_writer>(std::make_unique<scripted_target>(stuck));
    first->push(line("first"));
    stuck->wait_until_asked(1);
    log_writer second(std::make_unique<scripted_target>(side));
    second.follow(std::move(first));
    second.push(line("second"));
    side->wait_until_asked(1);
  }
  EXPECT_THAT(side->lines(), ElementsAre("second"));
  stuck->resume();
}

}  // namespace
}  // namespace wirebird::agent
