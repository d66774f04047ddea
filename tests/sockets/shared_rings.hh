#pragma once

#include "tests/sockets/world.hh"
#include "tests/support/ring_client.hh"
#include "tests/support/scratch_folder.hh"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::sockets {

/// A transport with one client on shared memory.
class shared_rings : public testing::Test {
 protected:
  static constexpr std::size_t ring_bytes = protocol::shm::ring_bytes_min;

  void SetUp() override {
    const std::string path = std::string(folder_.path()) + "/socket";
    const sockaddr_un at = support::unix_address(path);
    const int listening = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    ASSERT_EQ(bind(listening, reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
    ASSERT_EQ(start_listening(listening), 0);
    ASSERT_EQ(home_.transport.adopt_listener(listening, home_), 0);
    home_.transport.offer_rings(budget_);
    peer_ = std::make_unique<support::ring_client>(path);
    home_.run();
    peer_->read_socket();
    ASSERT_TRUE(peer_->has_rings);
  }

  std::size_t write(std::string_view text) {
    const auto space = peer_->out.writable(text.size());
    const std::size_t count = text.copy(reinterpret_cast<char*>(space.data()), space.size());
    peer_->publish(count);
    return count;
  }
  std::string read() {
    std::string text(as_text(peer_->in.readable()));
    peer_->release(text.size());
    return text;
  }
  void become_idle() {
    home_.run();
    home_.skip(std::chrono::milliseconds(200));
    home_.run();
  }
  /// Keeps the first ring busy while all sockets are quiet, and ends with a poll of the kernel.
  void pass_quiet_time() {
    for (int i = 0; i < 5; ++i) {
      write("x");
      home_.skip(std::chrono::milliseconds(50));
      home_.run();
    }
  }
  /// returns: how long the transport takes to notice something that a socket has announced.
  [[nodiscard]] duration time_until(const std::function<bool()>& is_noticed) {
    const instant start = home_.now();
    while (!is_noticed() && home_.now() - start < std::chrono::milliseconds(1)) {
      home_.skip(std::chrono::microseconds(1));
      home_.run(3);
    }
    return home_.now() - start;
  }
  [[nodiscard]] duration time_until_accepted(std::unique_ptr<support::ring_client>& made) {
    const std::size_t before = home_.handlers.size();
    made = std::make_unique<support::ring_client>(std::string(folder_.path()) + "/socket");
    return time_until([&] { return home_.handlers.size() > before; });
  }
  [[nodiscard]] const counters& counts() const { return home_.transport.counts(); }

  support::scratch_folder folder_;
  ring_budget budget_{ring_bytes, 3 * ring_bytes};
  ring_budget large_budget_{ring_bytes, 200 * ring_bytes};
  world home_;
  std::unique_ptr<support::ring_client> peer_;
};

}  // namespace wirebird::sockets
