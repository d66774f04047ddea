#include "control/server/control_link/control_connection.hh"

#include <array>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::agent {
namespace {

namespace plane = protocol::plane;
using namespace std::string_literals;

/// wirebird's end of a link, and a plain socket for control's end.
class control_connection_test : public testing::Test {
 protected:
  control_connection_test()
      : link_(
            open(), [this](const auto& order) { return obey(order); }, "kept before", instant()) {}
  ~control_connection_test() override { close(control_); }

  int open() {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends.data()), 0);
    control_ = ends[1];
    return ends[0];
  }
  std::optional<order_outcome> obey(const plane::from_control& order) {
    if (const auto* const refresh = std::get_if<plane::refresh>(&order))
      refreshes_.push_back(refresh->number);
    if (std::holds_alternative<plane::lame_duck>(order)) return order_outcome{.text = "/there"};
    if (std::holds_alternative<plane::reload>(order)) return order_outcome{.error = why_no_reload_};
    return {};
  }
  void say(std::string_view packet) {
    ASSERT_EQ(send(control_, packet.data(), packet.size(), 0), static_cast<ssize_t>(packet.size()));
  }
  [[nodiscard]] bool receive() { return link_.receive(instant(std::chrono::seconds(1))); }
  std::string hear() {
    std::array<char, plane::packet_bytes_max> packet;
    const ssize_t size = recv(control_, packet.data(), packet.size(), 0);
    return size > 0 ? std::string(packet.data(), static_cast<std::size_t>(size)) : "";
  }

  int control_ = -1;
  std::vector<std::uint64_t> refreshes_;
  std::string why_no_reload_;
  control_connection link_;
};

TEST_F(control_connection_test, messages_have_the_bytes_of_the_published_format) {
  EXPECT_FALSE(link_.is_ready());
  say("\2\0\0\0\0\0\0\0"s);
  say("\3\0\0\0\0\0\0\0"s);
  say("\4\0\0\0\0\0\0\0\2\0\0\0\x08\0\0\0\x2a\0\0\0\0\0\0\0"s);
  say("\5\0\0\0\0\0\0\0\3\0\0\0\4\0\0\0blob"s);
  EXPECT_TRUE(receive());
  EXPECT_TRUE(link_.is_ready());
  EXPECT_EQ(link_.heard_at(), instant(std::chrono::seconds(1)));
  EXPECT_EQ(refreshes_, std::vector<std::uint64_t>{42});
  EXPECT_EQ(link_.state(), "blob");
  EXPECT_EQ(link_.rejected(), 0);
}

TEST_F(control_connection_test, order_is_answered_with_its_id) {
  say("\x11\0\0\0\5\0\0\0"s);
  EXPECT_TRUE(receive());
  EXPECT_EQ(hear(), "\x08\0\0\0\5\0\0\0\3\0\0\0\6\0\0\0/there"s) << "taken";
  why_no_reload_ = "why";
  say("\x12\0\0\0\6\0\0\0"s);
  EXPECT_TRUE(receive());
  EXPECT_EQ(hear(), "\x0a\0\0\0\6\0\0\0\3\0\0\0\3\0\0\0why"s) << "refused";
}

TEST_F(control_connection_test, long_answer_comes_in_packets_and_waits_for_room) {
  for (const char letter : {'a', 'b', 'c'}) {
    why_no_reload_ = std::string(plane::answer_bytes_max + 1, letter);
    say(plane::encode(plane::reload{}, static_cast<std::uint32_t>(letter)));
    EXPECT_TRUE(receive());
  }
  for (const char letter : {'a', 'b', 'c'}) {
    std::string whole;
    for (bool more = true; more;) {
      const std::string packet = hear();
      EXPECT_LE(packet.size(), 32 * 1024U) << "more than a control of the last release reads";
      const auto answer = plane::message_view::parse(packet);
      ASSERT_TRUE(answer);
      EXPECT_EQ(answer->id(), static_cast<std::uint32_t>(letter));
      whole += answer->bytes(plane::field_tag::blob).value_or("");
      more = (answer->flags() & plane::flag_more) != 0;
      link_.flush();
    }
    EXPECT_EQ(whole, std::string(plane::answer_bytes_max, letter));
  }
  EXPECT_EQ(link_.unsent(), 0);
}

TEST_F(control_connection_test, hello_carries_version_state_and_descriptors) {
  const std::array<int, 2> handed{link_.descriptor(), control_};
  ASSERT_TRUE(link_.send_hello(handed));
  const std::string packet = hear();
  const auto view = plane::message_view::parse(packet);
  ASSERT_TRUE(view);
  const auto said = plane::decode<plane::from_wirebird>(*view);
  const auto* const hello = std::get_if<plane::hello>(&said);
  ASSERT_NE(hello, nullptr);
  EXPECT_EQ(hello->version, plane::link_version);
  EXPECT_EQ(hello->state, "kept before");
}

TEST_F(control_connection_test, unknown_type_is_answered_and_unknown_field_is_skipped) {
  plane::message_builder later(static_cast<plane::message_type>(999), 7);
  later.add(plane::field_tag::blob, "of a newer control");
  say(later.bytes());
  plane::message_builder refresh(plane::message_type::refresh);
  refresh.add(static_cast<plane::field_tag>(777), "unknown");
  refresh.add(plane::field_tag::number, 5);
  say(refresh.bytes());
  EXPECT_TRUE(receive());
  EXPECT_EQ(refreshes_, std::vector<std::uint64_t>{5});
  const std::string packet = hear();
  const auto answer = plane::message_view::parse(packet);
  ASSERT_TRUE(answer);
  EXPECT_TRUE(answer->is(plane::message_type::unsupported));
  EXPECT_EQ(answer->id(), 7);
  EXPECT_EQ(answer->number(plane::field_tag::number), 999);
}

TEST_F(control_connection_test, malformed_message_is_counted_and_has_no_effect) {
  say("x");
  say(std::string("\4\0\0\0\0\0\0\0\2\0\0\0\xff\0\0\0", 16));         // a field beyond the packet
  say(plane::message_builder(plane::message_type::refresh).bytes());  // not a number
  say(plane::encode(plane::hello{}));  // a message that only wirebird sends
  say(std::string(plane::packet_bytes_max + 1, '\0'));
  plane::message_builder state(plane::message_type::keep_state);
  state.add(plane::field_tag::blob, std::string(plane::state_bytes_max + 1, 'x'));
  say(state.bytes());
  EXPECT_TRUE(receive());
  EXPECT_EQ(link_.rejected(), 6);
  EXPECT_EQ(link_.state(), "kept before");
  EXPECT_TRUE(refreshes_.empty());
  EXPECT_FALSE(link_.is_ready());
}

TEST_F(control_connection_test, damaged_messages_do_no_harm) {
  std::mt19937_64 random(1);
  plane::message_builder whole(plane::message_type::refresh, 3);
  whole.add(plane::field_tag::number, 9);
  whole.add(plane::field_tag::blob, "bytes");
  for (int i = 0; i < 20'000; ++i) {
    std::string packet = whole.bytes();
    for (auto flips = random() % 4 + 1; flips > 0; --flips)
      packet[random() % packet.size()] ^= static_cast<char>(1U << random() % 8);
    packet.resize(random() % packet.size() + 1);
    say(packet);
    ASSERT_TRUE(receive());
    while (!hear().empty()) {
    }
  }
  EXPECT_GT(link_.rejected(), 1'000);
}

TEST_F(control_connection_test, end_of_control_is_noticed) {
  close(control_);
  EXPECT_FALSE(receive());
  control_ = dup(0);
}

}  // namespace
}  // namespace wirebird::agent
