#include "control/server/log/log.hh"

#include "tests/support/scratch_folder.hh"

#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::agent {
namespace {

using testing::HasSubstr;
using testing::MatchesRegex;

class log_to : public testing::Test {
 protected:
  [[nodiscard]] static std::string content(const std::filesystem::path& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  const support::scratch_folder scratch_;
  const std::filesystem::path folder_ = scratch_.path();
};

TEST_F(log_to, a_file_that_grows_too_large_begins_anew) {
  config::logging settings;
  settings.file = folder_ / "log";
  settings.size_limit = 150;
  settings.times = false;
  {
    log sink(settings);
    ASSERT_EQ(sink.open(), "");
    sink.info("first line");
    sink.info(std::string(150, 'x'));
    sink.info("line of the new file");
  }
  std::vector<std::string> backups;
  for (const auto& one : std::filesystem::directory_iterator(folder_))
    if (one.path() != settings.file) backups.push_back(one.path());
  ASSERT_EQ(backups.size(), 1U);
  EXPECT_THAT(backups.front().substr(settings.file.size()),
              MatchesRegex("(\\.[0-9]+){7}"));  // year to nanosecond
  EXPECT_THAT(content(backups.front()), HasSubstr("first line\n"));
  const std::string prefix = "[" + std::to_string(::getpid()) + "] [INF] ";
  EXPECT_EQ(content(settings.file), prefix + "Rotated log, backup saved as \"" + backups.front() +
                                        "\"\n" + prefix + "line of the new file\n");
}

TEST_F(log_to, a_file_without_a_limit_is_appended_to) {
  config::logging settings;
  settings.file = folder_ / "log";
  std::ofstream(settings.file) << "old\n";
  {
    log sink(settings);
    ASSERT_EQ(sink.open(), "");
    for (int i = 0; i < 100; ++i) sink.warning(std::string(100, 'x'));
  }
  EXPECT_THAT(content(settings.file), testing::StartsWith("old\n["));
}

TEST_F(log_to, a_file_that_cannot_be_opened_leaves_the_old_one) {
  config::logging settings;
  settings.file = folder_ / "log";
  {
    log sink(settings);
    ASSERT_EQ(sink.open(), "");
    config::logging next = settings;
    next.file = folder_ / "no" / "log";
    EXPECT_EQ(sink.change(next),
              "error opening file: open " + next.file + ": no such file or directory");
    sink.error("still here");
  }
  EXPECT_THAT(content(settings.file), HasSubstr("[ERR] still here\n"));
}

TEST_F(log_to, another_file_gets_what_comes_after_the_change) {
  config::logging settings;
  settings.times = false;
  settings.file = folder_ / "one";
  {
    log sink(settings);
    ASSERT_EQ(sink.open(), "");
    for (int i = 0; i < 1000; ++i) sink.info("before");
    config::logging next = settings;
    next.file = folder_ / "two";
    ASSERT_EQ(sink.change(next), "");
    sink.info("after");
  }
  EXPECT_EQ(content(folder_ / "one").find("after"), std::string::npos);
  EXPECT_EQ(content(folder_ / "two"), "[" + std::to_string(::getpid()) + "] [INF] after\n");
}

TEST_F(log_to, fifo_without_reader_is_refused_at_once) {
  config::logging settings;
  settings.file = folder_ / "fifo";
  ASSERT_EQ(::mkfifo(settings.file.c_str(), 0600), 0);
  log sink(settings);
  EXPECT_EQ(sink.open(),
            "error opening file: open " + settings.file + ": no such device or address");
}

TEST_F(log_to, whatever_a_text_consists_of_it_becomes_one_printable_line) {
  config::logging settings;
  settings.file = folder_ / "log";
  settings.times = false;
  std::string all;
  for (int byte = 0; byte < 256; ++byte) all += static_cast<char>(byte);
  {
    log sink(settings);
    ASSERT_EQ(sink.open(), "");
    sink.error("forged\n[7] [INF] line \x1b[2J \xc2\x9b \xe2\x80\xa8 \xc3\xa9 " + all);
  }
  std::string line = content(settings.file);
  ASSERT_TRUE(line.ends_with('\n'));
  line.pop_back();
  EXPECT_THAT(line, HasSubstr(R"(forged\n[7] [INF] line \x1b[2J \u009b \u2028 )"
                              "\xc3\xa9 "));
  for (const char one : line)
    EXPECT_TRUE((one >= ' ' && one <= '~') || one == '\xc3' || one == '\xa9') << int{one};
}

/// Receives one datagram; the socket has a timeout.
std::string receive(int socket, const timeval& limit = {20, 0}) {
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  std::array<char, 2048> bytes{};
  const auto size = ::recv(socket, bytes.data(), bytes.size(), 0);
  return size < 0 ? "nothing" : std::string(bytes.data(), static_cast<std::size_t>(size));
}

std::string line_of(const std::string& priority, const std::string& text) {
  return "<" + priority + ">[0-9-]+T[0-9:]+[+-][0-9][0-9]:[0-9][0-9] [^ ]+ [^ ]+\\[" +
         std::to_string(::getpid()) + "\\]: " + text + "\n";
}

TEST_F(log_to, a_remote_syslog_over_udp) {
  const int server = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(server, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::getsockname(server, reinterpret_cast<sockaddr*>(&address), &size), 0);
  config::logging settings;
  settings.remote_syslog = "udp://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  log sink(settings);
  ASSERT_EQ(sink.open(), "");
  sink.info("is told");
  sink.debug("is not told");
  sink.error("is wrong");
  EXPECT_THAT(receive(server), MatchesRegex(line_of("29", "is told")));
  EXPECT_THAT(receive(server), MatchesRegex(line_of("27", "is wrong")));
  ::close(server);
}

/// A syslog's socket at this path.
int listen_at(const std::string& path) {
  const int server = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, path.c_str(), sizeof address.sun_path - 1);
  EXPECT_EQ(::bind(server, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  return server;
}

TEST_F(log_to, a_syslog_behind_a_path) {
  const std::string path = folder_ / "socket";
  const int server = listen_at(path);
  config::logging settings;
  settings.remote_syslog = "unix://" + path;
  log sink(settings);
  ASSERT_EQ(sink.open(), "");
  sink.warning("is odd");
  EXPECT_THAT(receive(server), MatchesRegex(line_of("28", "is odd")));
  ::close(server);
}

TEST_F(log_to, a_syslog_that_was_started_anew_gets_lines_again) {
  const std::string path = folder_ / "socket";
  int server = listen_at(path);
  config::logging settings;
  settings.remote_syslog = "unix://" + path;
  log sink(settings);
  ASSERT_EQ(sink.open(), "");
  sink.info("one");
  EXPECT_THAT(receive(server), HasSubstr(": one\n"));
  ::close(server);
  ::unlink(path.c_str());
  server = listen_at(path);
  std::string heard;
  // The log reconnects once a second.
  for (int i = 0; i < 200 && heard.find(": two\n") == std::string::npos; ++i) {
    sink.info("two");
    heard = receive(server, {0, 100'000});
  }
  EXPECT_THAT(heard, HasSubstr(": two\n"));
  ::close(server);
}

TEST_F(log_to, a_reload_waits_for_no_syslog_and_stays_where_there_is_none) {
  config::logging settings;
  settings.file = folder_ / "log";
  log sink(settings);
  ASSERT_EQ(sink.open(), "");
  config::logging next = settings;
  next.file = "";
  next.remote_syslog = "tcp://127.0.0.1:1";
  const std::string refused = "error connecting to syslog: connection refused";
  if (const std::string at_once = sink.change(next); !at_once.empty()) {
    EXPECT_EQ(at_once, refused);
    return;
  }
  const std::string told = "[ERR] the log stays where it is: " + refused + "\n";
  for (int i = 0; i < 20'000 && content(settings.file).find(told) == std::string::npos; ++i) {
    sink.info("still here");
    ::poll(nullptr, 0, 1);
  }
  EXPECT_THAT(content(settings.file), HasSubstr(told));
}

TEST_F(log_to, after_a_syslog_that_was_not_there_a_reload_tries_again_and_a_file_is_reopened) {
  config::logging settings;
  settings.file = folder_ / "log";
  log sink(settings);
  ASSERT_EQ(sink.open(), "");
  config::logging next = settings;
  next.file = "";
  next.remote_syslog = "unix://" + (folder_ / "socket").string();
  if (sink.change(next).empty())
    for (int i = 0; i < 20'000 && !sink.has_file(); ++i) {
      sink.info("still here");
      ::poll(nullptr, 0, 1);
    }
  ASSERT_TRUE(sink.has_file());
  std::filesystem::rename(settings.file, folder_ / "moved");
  ASSERT_EQ(sink.open(), "");
  EXPECT_TRUE(std::filesystem::exists(settings.file));
  const int server = listen_at(folder_ / "socket");
  ASSERT_EQ(sink.change(next), "");
  std::string heard = "nothing";
  for (int i = 0; i < 200 && heard == "nothing"; ++i) {
    sink.info("arrives");
    heard = receive(server, {0, 100'000});
  }
  EXPECT_THAT(heard, HasSubstr(": arrives\n"));
  ::close(server);
}

TEST_F(log_to, a_syslog_that_is_not_there_is_a_reason_not_to_start) {
  config::logging settings;
  for (const auto& [url, cause] :
       {std::pair<std::string, std::string>{"unix://" + (folder_ / "none").string(),
                                            "no such file or directory"},
        {"tcp://127.0.0.1:1", "connection refused"},
        {"nonsense", "invalid remote syslog address"}}) {
    settings.remote_syslog = url;
    EXPECT_EQ(log(settings).open(), "error connecting to syslog: " + cause);
  }
  settings.remote_syslog = "";
  settings.syslog = true;
  EXPECT_EQ(log(settings).open(),
            std::filesystem::exists("/dev/log")
                ? ""
                : "error connecting to syslog: \"Unix syslog delivery error\"");
}

}  // namespace
}  // namespace wirebird::agent
