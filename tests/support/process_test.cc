// Each kind of fault in a child process must fail its test.
#include "tests/support/process.hh"

#include "tests/support/scratch_folder.hh"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

namespace wirebird::support {
namespace {

class process_test : public testing::Test {
 protected:
  void SetUp() override {
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
  }

  void run_shell(const std::string& script) {
    child_ = std::make_unique<process>(std::vector<std::string>{"/bin/sh", "-c", script});
  }
  void finish_shell(const std::string& script) {
    run_shell(script);
    ASSERT_TRUE(child_->wait());
  }
  /// Its log goes to `log_`, as that of a service does.
  void start_server() {
    run_shell("exec \"$WIREBIRD_BINARY\" -a 127.0.0.1 -p -1 -m -1 -D --workers 1 -l " + log_);
    wait_for_line("wirebird-control is ready");
  }
  void wait_for_line(const std::string& text) const {
    require_eventually(text, [&] { return log().find(text) != std::string::npos; });
  }
  [[nodiscard]] std::string log() const {
    std::ostringstream text;
    text << std::ifstream(log_).rdbuf();
    return text.str();
  }
  [[nodiscard]] pid_t control() const { return descendants_of(child_->pid()).at(0); }

  /// Ends the child. returns: its faults, one after the other.
  std::string faults(milliseconds limit = patience) {
    std::string found;
    auto usual = std::exchange(on_process_fault,
                               [&found](const std::string& fault) { found += fault + "\n"; });
    child_->finish(limit);
    on_process_fault = std::move(usual);
    return found;
  }
  void expect_fault(const std::string& text, milliseconds limit = patience) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, text, faults(limit));
  }

  const scratch_folder folder_;
  const std::string log_ = folder_.path() / "log";
  std::unique_ptr<process> child_;
};

TEST_F(process_test, a_healthy_server_is_stopped_cleanly) {
  start_server();
  EXPECT_EQ(faults(), "");
  EXPECT_EQ(child_->wait(), (exit_status{.code = 0, .signal = 0}));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "Leftovers:", log());
}

TEST_F(process_test, the_destructor_fails_the_test) {
  finish_shell("kill -SEGV $$");
  EXPECT_NONFATAL_FAILURE(child_.reset(), "has crashed: Segmentation fault");
}

TEST_F(process_test, a_crash_of_the_server_is_a_fault) {
  start_server();
  child_->signal(SIGSEGV);
  ASSERT_TRUE(child_->wait());
  expect_fault("has crashed");
}

TEST_F(process_test, a_crash_of_control_is_a_fault) {
  start_server();
  ::kill(control(), SIGABRT);
  wait_for_line("it is started again");
  EXPECT_NE(faults(), "");  // a line of the log, a sanitizer report, or both
}

TEST_F(process_test, a_kill_is_a_fault_unless_it_is_declared) {
  start_server();
  ::kill(control(), SIGKILL);
  wait_for_line("it is started again");
  child_->signal(SIGCONT);  // the log is found before a signal
  ::kill(child_->pid(), SIGKILL);
  ASSERT_TRUE(child_->wait());
  const std::string found = faults();
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "wirebird-control has ended (Killed)", found);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "was killed", found);

  std::filesystem::remove(log_);
  start_server();
  child_->kill_child(control());
  wait_for_line("it is started again");
  child_->signal(SIGKILL);
  EXPECT_EQ(faults(), "");
}

TEST_F(process_test, a_report_file_of_a_sanitizer_is_a_fault) {
  const std::string write = R"(path=${ASAN_OPTIONS##*=\"}; echo >"${path%\"}.1" )";
  finish_shell(write + "==1==Running thread 2 was not suspended.");
  EXPECT_EQ(faults(), "");
  finish_shell(write + "==1==ERROR: LeakSanitizer: detected memory leaks");
  expect_fault("detected memory leaks");
}

TEST_F(process_test, lines_of_the_log_are_faults) {
  for (const std::string line :
       {"==1==ERROR: AddressSanitizer: SEGV", "a.cc:1:2: runtime error: overflow",
        "WARNING: ThreadSanitizer: data race", "wirebird: a.cc:7: void f(): check failed",
        "[1] [WRN] Leftovers: chunks=2 timers=0 sessions=0", "system call 0041 is not allowed",
        "wirebird-keeper has ended (Aborted)", "The storage engine has ended (exit code 2)"}) {
    finish_shell("echo '" + line + "'");
    expect_fault(line);
  }
}

TEST_F(process_test, an_orphan_must_end_without_a_crash) {
  const std::string orphan = folder_.path() / "wirebird-orphan";
  std::filesystem::create_symlink("/bin/sleep", orphan);
  for (const bool crashes : {false, true}) {
    run_shell(orphan + " 60 & exec sleep 60");
    require_eventually("the orphan", [&] {
      return program_of(child_->pid()) == "sleep" && program_of(control()) == "sleep";
    });
    if (crashes) ::kill(control(), SIGSEGV);
    child_->signal(SIGKILL);
    ASSERT_TRUE(child_->wait());
    expect_fault(crashes ? "has crashed" : "is left over", crashes ? patience : milliseconds(50));
  }
}

}  // namespace
}  // namespace wirebird::support
