// Publishers that are faster than a subscriber which reads without a pause: they wait for it.
#include "tests/sim/numbered_messages.hh"
#include "tests/support/raw_client.hh"
#include "tests/system/system_test.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

namespace wirebird::system_tests {
namespace {

using sim::numbered_messages;

constexpr std::size_t read_bytes_max = std::size_t{64} * 1024;

struct flood_cell {
  std::size_t rate;  ///< bytes a second that the subscriber takes at most
  std::size_t payload_bytes;
  unsigned publishers;
};

/// Sends its messages as fast as the broker takes them.
class flooding_client {
 public:
  flooding_client(broker_process& broker, unsigned number, const flood_cell& how, std::size_t count)
      : link_(broker.host(), broker.port()) {
    for (std::size_t i = 0; i < count; ++i)
      text_ += numbered_messages::publish(number, i, how.payload_bytes);
    static_cast<void>(link_.connect(R"({"verbose":false,"pedantic":false})"));
  }
  void send_some() {
    const ssize_t sent = ::send(link_.descriptor(), text_.data() + sent_, text_.size() - sent_,
                                MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent > 0) sent_ += static_cast<std::size_t>(sent);
  }

 private:
  raw_client link_;
  std::string text_;
  std::size_t sent_ = 0;
};

/// Takes what its rate allows.
class steady_client {
 public:
  steady_client(broker_process& broker, const flood_cell& how)
      : rate_(how.rate),
        link_(broker.host(), broker.port()),
        heard_(how.publishers, how.payload_bytes) {
    link_.send("CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB flood 1\r\nPING\r\n");
    static_cast<void>(link_.read_through("PONG\r\n"));
  }
  /// returns: false when the broker has closed the connection.
  [[nodiscard]] bool read_some() {
    std::array<char, read_bytes_max> room;
    const std::chrono::duration<double> time = clock::now() - begin_;
    const auto allowed = static_cast<std::size_t>(time.count() * static_cast<double>(rate_));
    const std::size_t size = std::min(room.size(), allowed - std::min(allowed, read_));
    if (size == 0) return true;
    const ssize_t got = ::recv(link_.descriptor(), room.data(), size, MSG_DONTWAIT);
    if (got <= 0) return got < 0 && (errno == EAGAIN || errno == EINTR);
    read_ += static_cast<std::size_t>(got);
    heard_.read({room.data(), static_cast<std::size_t>(got)});
    return true;
  }
  [[nodiscard]] const numbered_messages& heard() const { return heard_; }

 private:
  std::size_t rate_;
  raw_client link_;
  numbered_messages heard_;
  clock::time_point begin_ = clock::now();
  std::size_t read_ = 0;
};

class back_pressure : public system_test {
 protected:
  [[nodiscard]] std::string configuration() const override { return "max_pending: 2097152\n"; }

  void expect_all_arrives(const flood_cell& how, std::size_t bytes) {
    SCOPED_TRACE(std::to_string(how.rate) + " B/s, payloads of " +
                 std::to_string(how.payload_bytes) + ", " + std::to_string(how.publishers) +
                 " publishers");
    steady_client reader(broker(), how);
    const std::size_t count = bytes / how.publishers / how.payload_bytes;
    std::vector<flooding_client> publishers;
    for (unsigned i = 0; i < how.publishers; ++i) publishers.emplace_back(broker(), i, how, count);
    bool is_open = true;
    const deadline end(milliseconds(60'000));
    while (is_open && reader.heard().count() < count * how.publishers && !end.passed()) {
      for (flooding_client& each : publishers) each.send_some();
      is_open = reader.read_some();
      ::poll(nullptr, 0, 1);
    }
    EXPECT_TRUE(is_open) << "the broker has cut it";
    EXPECT_EQ(reader.heard().count(), count * how.publishers);
    EXPECT_EQ(reader.heard().complaint(), "");
  }
};

// Its speed is judged in virtual time, by the tests of whole workers.
TEST_P(back_pressure, every_message_reaches_a_steady_reader) {
  if (is_oracle())
    GTEST_SKIP() << "nats-server stalls a publisher only briefly, and may close a steady reader";
  constexpr std::size_t mb = 1'000'000;
  expect_all_arrives({4 * mb, 1024, 1}, 5 * mb);
  expect_all_arrives({20 * mb, 16, 1}, 4 * mb);
  expect_all_arrives({20 * mb, 128, 10}, 8 * mb);
  expect_all_arrives({20 * mb, 1024, 1}, 12 * mb);
  expect_all_arrives({20 * mb, 65536, 10}, 12 * mb);
  expect_all_arrives({50 * mb, 1024, 10}, 24 * mb);
  expect_all_arrives({50 * mb, 4096, 1}, 24 * mb);
  expect_all_arrives({50 * mb, 65536, 1}, 24 * mb);
  expect_all_arrives({1000 * mb, 1024, 1}, 24 * mb);
  expect_all_arrives({1000 * mb, 65536, 10}, 24 * mb);
  expect_all_arrives({50 * mb, 500'000, 80}, 40 * mb);
}

WIREBIRD_ON_EVERY_TRANSPORT(back_pressure);

}  // namespace
}  // namespace wirebird::system_tests
