#include "dataplane/relay/mqtt_limiter.hh"

#include "dataplane/base/arena.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::relay {
namespace {

using namespace std::string_literals;
using std::chrono::milliseconds;

std::string mqtt_string(std::string_view text) {
  return std::string{static_cast<char>(text.size() >> 8), static_cast<char>(text.size())} +
         std::string(text);
}

std::string mqtt_packet(int header, const std::string& body) {
  std::string made(1, static_cast<char>(header));
  std::size_t left = body.size();
  for (; left >= 0x80; left >>= 7) made += static_cast<char>(0x80 | (left & 0x7f));
  return made + static_cast<char>(left) + body;
}

/// With a will and a password, so that the name lies between other fields.
std::string mqtt_connect(std::string_view user) {
  return mqtt_packet(0x10, mqtt_string("MQTT") + "\4\xc6\0\0"s + mqtt_string("") +
                               mqtt_string("will") + mqtt_string("gone") + mqtt_string(user) +
                               mqtt_string("password"));
}

std::string mqtt_publish(std::size_t payload_bytes) {
  return mqtt_packet(0x32, mqtt_string("a/b") + "\0\1"s + std::string(payload_bytes, '\x30'));
}

byte_view view_of_text(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

class mqtt_client final : public stream::connection {
 public:
  explicit mqtt_client(arena& memory) : connection(memory) {}
  void flush(instant) override {}
  void pause_reading() noexcept override {}
  void resume_reading() noexcept override { ++resumed; }
  void close(instant) override {}
  void abort(instant) override {}
  [[nodiscard]] endpoint remote() const noexcept override { return {}; }
  [[nodiscard]] endpoint local() const noexcept override { return {}; }

  int resumed = 0;
};

class mqtt_limiting : public testing::Test {
 protected:
  mqtt_limiting() {
    rates_.by_name["slow"] = {.of_user = {.messages = messages_}, .of_account = {.bytes = bytes_}};
    rates_.by_name["free"] = {};
  }

  std::optional<std::size_t> admit(mqtt_limiter& limiter, std::string_view text) const {
    return limiter.admit(view_of_text(text), &rates_, now_);
  }
  void log_in(mqtt_limiter& limiter, std::string_view user) const {
    ASSERT_EQ(admit(limiter, mqtt_connect(user)), mqtt_connect(user).size());
    limiter.on_engine_bytes(view_of_text("\x20\2\0\0"s));
  }
  /// Publishes until the limiter refuses. returns: the number of messages.
  int publish_all(mqtt_limiter& limiter) const {
    int count = 0;
    while (count < 1000 && admit(limiter, mqtt_publish(0)) == mqtt_publish(0).size()) ++count;
    return count;
  }
  void pass(duration time) {
    now_ += time;
    timers_.advance(now_);
  }

  instant now_{std::chrono::hours(1)};
  arena memory_{std::size_t{1} << 20};
  timer_wheel timers_{now_};
  std::shared_ptr<auth::rate_bucket> messages_ = std::make_shared<auth::rate_bucket>(100);
  std::shared_ptr<auth::rate_bucket> bytes_ = std::make_shared<auth::rate_bucket>(1000);
  auth::mqtt_rates rates_;
  mqtt_client client_{memory_};
  mqtt_limiter limiter_{client_, timers_};
};

TEST_F(mqtt_limiting, two_clients_share_the_rate_and_take_turns) {
  mqtt_limiter second(client_, timers_);
  log_in(limiter_, "slow");
  log_in(second, "slow");
  EXPECT_EQ(publish_all(limiter_), 11) << "100 ms were saved";
  int of_first = 0;
  int of_second = 0;
  for (int i = 0; i < 10'000; ++i) {
    pass(milliseconds(1));
    of_first += publish_all(limiter_);
    of_second += publish_all(second);
  }
  EXPECT_NEAR(of_first + of_second, 1000, 3);
  EXPECT_NEAR(of_first, of_second, 100);
}

TEST_F(mqtt_limiting, only_payloads_are_charged_in_pieces_of_any_size) {
  const std::string others =
      mqtt_packet(0x82, "\0\1"s + mqtt_string("a") + "\1" + mqtt_string("b/#") + "\0"s) +
      mqtt_packet(0xa2, "\0\2"s + mqtt_string("a") + mqtt_string("")) + "\x40\2\0\1\xc0\0"s;
  log_in(limiter_, "slow");
  const std::string sent = others + mqtt_publish(20'100) + others;
  for (const char each : sent) ASSERT_EQ(admit(limiter_, {&each, 1}), 1U);
  EXPECT_EQ(bytes_->used_until(), now_ + std::chrono::seconds(20));
  EXPECT_EQ(admit(limiter_, others + mqtt_publish(0)), others.size());
  pass(milliseconds(19'999));
  EXPECT_EQ(client_.resumed, 0);
  pass(milliseconds(2));
  EXPECT_EQ(client_.resumed, 1);
  EXPECT_GT(publish_all(limiter_), 0);
}

TEST_F(mqtt_limiting, a_claimed_name_is_charged_nothing_before_its_login) {
  for (const char code : {'\5', '\0'}) {
    mqtt_limiter limiter(client_, timers_);
    EXPECT_EQ(admit(limiter, mqtt_connect("slow") + mqtt_publish(9)), mqtt_connect("slow").size());
    EXPECT_EQ(messages_->used_until(), instant::min());
    limiter.on_engine_bytes(view_of_text("\x20\2\0"s));
    EXPECT_EQ(publish_all(limiter), 0);
    limiter.on_engine_bytes(view_of_text(code + "\xd0\0"s));
    EXPECT_EQ(client_.resumed, code == 0 ? 1 : 0);
    EXPECT_EQ(publish_all(limiter), code == 0 ? 11 : 0);
  }
}

TEST_F(mqtt_limiting, a_user_without_limits_never_waits_and_others_get_the_default) {
  rates_.of_others = {.of_account = {.messages = messages_}};
  log_in(limiter_, "free");
  EXPECT_EQ(publish_all(limiter_), 1000);
  mqtt_limiter other(client_, timers_);
  log_in(other, std::string(60'000, 'x'));
  EXPECT_EQ(publish_all(other), 11);
}

TEST_F(mqtt_limiting, a_long_name_is_cut_and_keeps_its_limit) {
  rates_.by_name[std::string(auth::mqtt_rates::name_bytes_max, 'x')] = rates_.by_name["slow"];
  log_in(limiter_, std::string(60'000, 'x'));
  EXPECT_EQ(publish_all(limiter_), 11);
}

TEST_F(mqtt_limiting, limits_may_arrive_in_the_middle_of_a_packet_and_their_end_ends_a_wait) {
  const std::string sent = mqtt_connect("slow") + mqtt_publish(300);
  const std::size_t cut = sent.size() - 200;
  EXPECT_EQ(limiter_.admit(view_of_text(sent).first(cut), nullptr, now_), cut);
  limiter_.on_engine_bytes(view_of_text("\x20\2\0\0"s));
  EXPECT_EQ(admit(limiter_, sent.substr(cut) + mqtt_publish(0)), 200U);
  rates_.by_name["slow"] = {};
  limiter_.on_new_rates();
  EXPECT_EQ(client_.resumed, 1);
  EXPECT_EQ(publish_all(limiter_), 1000);
}

TEST_F(mqtt_limiting, the_backlog_of_a_removed_user_is_not_passed) {
  log_in(limiter_, "slow");
  EXPECT_EQ(publish_all(limiter_), 11);
  rates_.by_name.erase("slow");
  limiter_.on_new_rates();
  EXPECT_EQ(admit(limiter_, mqtt_publish(0)), std::nullopt);
  mqtt_limiter next(client_, timers_);
  EXPECT_EQ(admit(next, mqtt_connect("slow") + mqtt_publish(0)), mqtt_connect("slow").size());
}

TEST_F(mqtt_limiting, a_length_that_could_hide_a_publish_ends_the_connection) {
  const std::string hidden = mqtt_publish(1);
  for (const std::string& wrong :
       {mqtt_packet(0xc0, hidden), mqtt_packet(0x40, "\0\1"s + hidden), "\x40\1\0"s,
        mqtt_packet(0x82, "\0\1\0\x09z"s), mqtt_packet(0x82, "\0\1"s + mqtt_string("a")),
        mqtt_packet(0x30, "\0\x09z"s), "\x30\xff\xff\xff\xff"s, "\xf0\0"s, mqtt_connect("free")}) {
    mqtt_limiter limiter(client_, timers_);
    log_in(limiter, "free");
    EXPECT_EQ(admit(limiter, wrong), std::nullopt) << testing::PrintToString(wrong);
    mqtt_limiter unlimited(client_, timers_);
    const std::string all = mqtt_connect("free") + wrong;
    EXPECT_EQ(unlimited.admit(view_of_text(all), nullptr, now_), all.size());
  }
  EXPECT_EQ(admit(limiter_, mqtt_packet(0x10, mqtt_connect("free").substr(2) + hidden)),
            std::nullopt);
}

TEST_F(mqtt_limiting, the_connect_of_another_version_reaches_the_engine_for_its_refusal) {
  rates_.by_name[""] = {};
  const std::string of_5 = mqtt_packet(0x10, mqtt_string("MQTT") + "\5\2\0\0\3\x21\0\x14\0\0"s);
  EXPECT_EQ(admit(limiter_, of_5), of_5.size());
  EXPECT_EQ(admit(limiter_, mqtt_publish(0)), std::nullopt);
}

}  // namespace
}  // namespace wirebird::relay
