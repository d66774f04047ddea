// What others can do to the log and, by way of it, to the main thread.
#include "tests/system/operating.hh"

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

namespace wirebird::system_tests {
namespace {

using testing::HasSubstr;

class logging : public operating {};

TEST_P(logging, client_text_cannot_forge_log_lines) {
  start("");
  const std::string forged = R"(a\n[7] [INF] forged\u001b[2J)";
  const raw_client named = connect((R"({"verbose":false,"name":")" + forged + R"("})").c_str());
  raw_client rude(broker_->host(), broker_->port());
  rude.send("CONNECT {\"name\":\"" + forged + "\"}\r\n-ERR 'x\x1b[2J'\r\n");
  EXPECT_EQ(rude.read_until_closed(), "+OK\r\n");
  EXPECT_TRUE(eventually(
      [&] { return broker_->child().output().find("Client Error") != std::string::npos; }));
  const std::string log = broker_->child().output();
  EXPECT_THAT(log, HasSubstr(R"("a\n[7] [INF] forged\x1b[2J")"));
  EXPECT_EQ(log.find("\n[7] "), std::string::npos);
}

class main_thread : public operating {};

// Each of these is a file that keeps its reader or writer waiting for ever.
TEST_P(main_thread, reload_does_not_wait_for_a_fifo) {
  start("");
  const std::string fifo = folder_ / "fifo";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  const std::string failed = "[ERR] Failed to reload server configuration: ";
  reload("include fifo\n", "open " + fifo + ": is a FIFO");
  reload("pid_file: \"" + fifo + "\"\n", failed + "Could not write pidfile: open " + fifo);
  reload("log_file: \"" + fifo + "\"\n", failed + "error opening file: open " + fifo);
  reload("ping_max: 5\n", "Reloaded server configuration");
  broker_->child().signal(SIGTERM);
  EXPECT_EQ(broker_->child().wait(), (exit_status{.code = 0, .signal = 0}));
}

TEST_P(main_thread, broker_started_without_stdio_reserves_its_descriptors) {
  const broker_setting setting = setting_for(GetParam());
  std::vector<std::string> command{"/bin/sh", "-c", R"(exec "$0" "$@" <&- >&- 2>&-)",
                                   setting.binary, "-D"};
  command.insert(command.end(), setting.arguments.begin(), setting.arguments.end());
  process broker(command, sanitizer_environment());
  ASSERT_TRUE(eventually([&] { return can_connect(setting.host, setting.port); }));
  for (const char* number : {"0", "1", "2"})
    EXPECT_EQ(
        std::filesystem::read_symlink("/proc/" + std::to_string(broker.pid()) + "/fd/" + number),
        "/dev/null");
  raw_client client(setting.host, setting.port);
  EXPECT_EQ(client.connect(old_client), "PONG\r\n");
}

INSTANTIATE_TEST_SUITE_P(on, logging, testing::Values(transport::kernel, transport::oracle),
                         name_of);
INSTANTIATE_TEST_SUITE_P(on, main_thread, testing::Values(transport::kernel), name_of);

}  // namespace
}  // namespace wirebird::system_tests
