#include "control/daemon/cluster/link_table.hh"

#include "control/daemon/cluster/remote_dialer.hh"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

using journal = std::vector<std::string>;

/// Notes its events, and dials through a remote_dialer.
class noting_decider final : public link_decider {
 public:
  noting_decider(link_actions& actions, journal& notes)
      : dialer(actions, protocol::link_kind::gateway, 1), notes_(notes) {}

  void configure(const std::string&, instant) override {}
  void on_opened(const opened_link& one, instant) override {
    const bool is_refused = one.dial != 0 && !dialer.on_opened(one);
    notes_.push_back((is_refused ? "refused " : "opened ") + std::to_string(one.id));
  }
  void on_connect(std::uint64_t, std::string_view json, instant) override {
    notes_.push_back("connect " + std::string(json));
  }
  void on_info(std::uint64_t, std::string_view json, instant) override {
    notes_.push_back("info " + std::string(json));
  }
  void on_closed(std::uint64_t id, std::string_view reason, instant now) override {
    notes_.push_back("closed " + std::to_string(id));
    dialer.on_closed(id, reason, now);
  }
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override {
    dialer.on_dial_failed(dial, reason, now);
  }
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                   instant now) override {
    dialer.on_resolved(host, addresses, now);
  }
  void on_state_end(instant) override {}
  void on_leaving() override {}
  void on_time(instant now) override { dialer.on_time(now); }
  [[nodiscard]] instant next_time() const override { return dialer.next_time(); }
  void show(cluster_view&) const override {}

  remote_dialer dialer;

 private:
  journal& notes_;
};

class links_of_control : public testing::Test {
 protected:
  using opened = protocol::plane::route_opened;
  static constexpr auto kind = protocol::link_kind::gateway;

  links_of_control() {
    auto made = std::make_unique<noting_decider>(table_, notes_);
    dialer_ = &made->dialer;
    table_.add(kind, std::move(made));
  }
  void hear(const protocol::plane::from_wirebird& event) {
    table_.on_message(event, now_);
    table_.on_time(now_);
  }
  journal advance() {
    now_ = std::max(now_, table_.next_time());
    table_.on_time(now_);
    return take();
  }
  journal take() { return std::exchange(notes_, {}); }
  void note(const std::string& packet) {
    namespace plane = protocol::plane;
    std::visit(
        plane::overloaded{[&](const plane::dial_route& one) {
                            dial_ = one.dial;
                            notes_.push_back("dial " + std::string(one.address));
                          },
                          [&](const plane::register_route&) { notes_.emplace_back("admit"); },
                          [&](const plane::close_route&) { notes_.emplace_back("close"); },
                          [](const auto&) {}},
        plane::decode<plane::from_control>(*plane::message_view::parse(packet)));
  }

  instant now_{std::chrono::hours(1)};
  journal notes_;
  std::uint64_t dial_ = 0;
  link_table table_{{[this](const std::string& packet) { note(packet); },
                     [this](const std::string& host, bool) { notes_.push_back("find " + host); }},
                    100};
  remote_dialer* dialer_ = nullptr;
};

TEST_F(links_of_control, repeated_state_brings_only_what_was_lost) {
  namespace plane = protocol::plane;
  for (const std::uint64_t id : {1U, 2U, 3U, 4U}) hear(opened{.route = id, .kind = kind});
  hear(plane::route_connect{1, "c"});
  hear(plane::route_info{1, "first"});
  table_.register_link({.route = 1, .peer_id = "A"});
  table_.close_link(4, "", "why");
  take();
  hear(plane::route_state_begin{});
  hear(opened{.route = 1, .kind = kind});
  hear(plane::route_connect{1, "c"});
  hear(plane::route_info{1, "first"});
  hear(plane::route_info{1, "later"});
  hear(opened{.route = 3, .kind = kind});
  hear(plane::route_info{3, "lost"});
  hear(opened{.route = 4, .kind = kind});
  hear(plane::route_state_end{});
  EXPECT_EQ(take(), (journal{"admit", "info later", "info lost", "close", "closed 2"}));
}

TEST_F(links_of_control, attempt_without_a_result_is_repeated) {
  dialer_->configure("r", {.urls = {{"10.0.0.1", 1}}}, now_);
  EXPECT_EQ(advance(), journal{"dial 10.0.0.1"});
  const std::uint64_t first = dial_;
  EXPECT_EQ(advance(), journal{});
  EXPECT_EQ(advance(), journal{"dial 10.0.0.1"});
  hear(opened{.route = 1, .dial = first, .kind = kind, .remote = "r"});
  hear(opened{.route = 2, .dial = dial_, .kind = kind, .remote = "r"});
  EXPECT_EQ(take(), (journal{"refused 1", "opened 2"}));
}

TEST_F(links_of_control, a_remote_has_one_connection_and_its_urls_take_turns) {
  dialer_->configure("r", {.urls = {{"10.0.0.2", 1}, {"10.0.0.1", 1}}, .randomize = false}, now_);
  EXPECT_EQ(advance(), journal{"dial 10.0.0.2"});
  hear(protocol::plane::dial_failed{dial_, "refused"});
  EXPECT_EQ(take(), journal{"dial 10.0.0.1"});
  hear(opened{.route = 1, .dial = dial_, .kind = kind, .remote = "r"});
  dialer_->on_established(1);
  EXPECT_EQ(table_.next_time(), instant::max());
  dialer_->set_learnt_urls("r", {"10.0.0.3:1", "0.0.0.0:1", "nonsense"}, now_);
  hear(protocol::plane::route_closed{.route = 1});
  EXPECT_EQ(take(), (journal{"opened 1", "closed 1", "dial 10.0.0.3"}));
}

TEST_F(links_of_control, a_remote_with_limited_attempts_is_removed) {
  dialer_->configure("r", {.urls = {{"name", 1}}, .attempts_max = 2}, now_);
  EXPECT_EQ(advance(), journal{"find name"});
  table_.on_resolved("name", {"10.0.0.1"}, now_);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(dialer_->has("r"));
    journal seen;
    while (seen.empty() || seen.back() != "dial 10.0.0.1") seen = advance();
    hear(protocol::plane::dial_failed{dial_, "refused"});
  }
  EXPECT_FALSE(dialer_->has("r"));
}

}  // namespace
}  // namespace wirebird::control
