#include "tests/system/system_test.hh"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <signal.h>
#include <unistd.h>

namespace wirebird::system_tests {

namespace {

struct kept_broker {
  transport where{};
  std::string configuration;
  std::unique_ptr<broker_process> running;
};
kept_broker between_tests;

struct after_last_test : testing::Environment {
  void TearDown() override { system_test::end_kept_broker(); }
};
[[maybe_unused]] const auto* const is_registered =
    testing::AddGlobalTestEnvironment(new after_last_test);

bool has_no_clients(broker_process& broker) {
  const std::string log = broker.child().output();
  const auto times = [&log](std::string_view words) {
    std::size_t count = 0;
    for (std::size_t at = 0; (at = log.find(words, at)) != std::string::npos; ++at) ++count;
    return count;
  };
  return times("Client connection created") == times("Client connection closed");
}

// The clients of these tests take their last bytes, so not even a session may remain.
void expect_no_leftovers(broker_process& ended) {
  for (const auto& [name, number] : figures_of(ended.child().output(), "Leftovers:"))
    EXPECT_EQ(number, 0U) << "left over at the end: " << name;
  ended.child().finish();
}

}  // namespace

void expect_clean_end(broker_process& broker) {
  EXPECT_TRUE(broker.child().is_running()) << "the broker died during the test";
  broker.child().signal(SIGINT);
  EXPECT_EQ(broker.child().wait(5 * patience), (exit_status{.code = 0, .signal = 0}));
  expect_no_leftovers(broker);
}

void system_test::end_kept_broker() {
  if (const auto last = std::move(between_tests.running)) expect_clean_end(*last);
}

unsigned system_test::sized(unsigned full) {
  return std::getenv("WIREBIRD_SMALL_LOADS") != nullptr ? (full + 19) / 20 : full;
}

void system_test::SetUp() {
  if (const auto reason = why_not(GetParam())) GTEST_SKIP() << "important: " << *reason;
  const std::string file = testing::TempDir() + "system-" + std::to_string(::getpid()) + ".conf";
  const std::string text = configuration();
  if (between_tests.running && between_tests.where == GetParam() &&
      between_tests.configuration == text &&
      eventually([] { return has_no_clients(*between_tests.running); }, seconds(2))) {
    broker_ = std::move(between_tests.running);
    return;
  }
  end_kept_broker();
  if (!text.empty()) std::ofstream(file) << text;
  broker_ = std::make_unique<broker_process>(
      GetParam(), 0,
      text.empty() ? std::vector<std::string>{} : std::vector<std::string>{"-c", file});
  std::filesystem::remove(file);
}

exit_status system_test::stop_broker(int signal) {
  stopped_ = true;
  broker_->child().signal(signal);
  const auto status = broker_->child().wait();
  if (!status)
    throw std::runtime_error("the broker did not end on signal " + std::to_string(signal));
  return *status;
}

void system_test::TearDown() {
  if (!broker_) return;
  if (card_of(GetParam()) != nullptr && broker_->child().is_running() && !HasFailure()) {
    between_tests = {GetParam(), configuration(), std::move(broker_)};
    return;
  }
  if (stopped_)
    expect_no_leftovers(*broker_);
  else
    expect_clean_end(*broker_);
  const std::string log = broker_->child().output();
  EXPECT_TRUE(eventually([] { return !device_exists(GetParam()); }))
      << "the broker left its network device behind";
  if (HasFailure()) {
    constexpr std::size_t shown_bytes_max = 8000;
    const std::size_t from = log.size() > shown_bytes_max ? log.size() - shown_bytes_max : 0;
    std::cerr << "---- log of the broker, the end of it ----\n" << log.substr(from) << "----\n";
  }
}

}  // namespace wirebird::system_tests
