#pragma once

#include "tests/support/broker_process.hh"

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::system_tests {

using namespace support;  // processes, brokers and clients

/// Ends a broker by SIGINT, and expects exit code 0 and nothing left over.
void expect_clean_end(broker_process&);

/// Each test has a broker of its own. After the test it must end on SIGINT with exit code 0 and
/// nothing left over; its log is shown if anything failed. On an emulated card a start takes
/// seconds, so the next test with the same configuration takes the broker over, and the last one
/// ends it.
class system_test : public testing::TestWithParam<transport> {
 public:
  /// Ends the broker that waits on a card for the next test, if there is one.
  static void end_kept_broker();

 protected:
  void SetUp() override;
  void TearDown() override;

  /// What the broker's configuration file says; empty: it has none.
  [[nodiscard]] virtual std::string configuration() const { return {}; }
  [[nodiscard]] broker_process& broker() { return *broker_; }
  [[nodiscard]] bool is_oracle() const { return GetParam() == transport::oracle; }
  /// An amount of load: a twentieth of it, rounded up, where WIREBIRD_SMALL_LOADS is set.
  [[nodiscard]] static unsigned sized(unsigned full);

  /// Ends the broker by `signal`. returns: how it ended.
  exit_status stop_broker(int signal);

 private:
  std::unique_ptr<broker_process> broker_;
  bool stopped_ = false;
};

}  // namespace wirebird::system_tests
