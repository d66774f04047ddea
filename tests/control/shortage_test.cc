#include "control/process/shortage.hh"

#include "control/common/connection_source.hh"

#include <chrono>
#include <cstddef>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {
namespace {

using std::chrono::milliseconds;

/// Open files as they are, and none more, while it lives.
class no_more_files {
 public:
  no_more_files() {
    EXPECT_EQ(getrlimit(RLIMIT_NOFILE, &before_), 0);
    const int next = dup(1);
    close(next);
    const rlimit none{static_cast<rlim_t>(next), before_.rlim_max};
    EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  }
  ~no_more_files() { setrlimit(RLIMIT_NOFILE, &before_); }
  no_more_files(const no_more_files&) = delete;
  no_more_files& operator=(const no_more_files&) = delete;

 private:
  rlimit before_{};
};

TEST(shortage, accepting_pauses_without_descriptors_and_resumes) {
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  ASSERT_EQ(listen(listener, 4), 0);
  sockaddr_in address{};
  socklen_t size = sizeof address;
  getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  const int peer = socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(connect(peer, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);

  boost::asio::io_context loop;
  const auto source = accepted_connections(loop, listener, AF_INET);
  int taken = 0;
  {
    const no_more_files shortage;
    source->next([&](boost::system::error_code error, const connection_source::socket&) {
      EXPECT_FALSE(error) << error.message();
      ++taken;
    });
    const std::size_t turns = loop.run_for(milliseconds(350));
    EXPECT_LT(turns, 20U) << "it does not spin";
    EXPECT_EQ(taken, 0);
  }
  loop.run_for(std::chrono::seconds(20));
  EXPECT_EQ(taken, 1);
  close(peer);
}

TEST(shortage, servers_share_the_open_files) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit few{300, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  EXPECT_LE(3 * connections_each(3, 1024), 300U - 32);
  EXPECT_GE(connections_each(3, 1024), 50U);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  if (before.rlim_cur > 10'000) {
    EXPECT_EQ(connections_each(3, 1024), 1024U);
  }
}

}  // namespace
}  // namespace wirebird::control
