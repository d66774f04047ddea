// Random readers with an `interval`, compared with a model of the manual.
#include "protocol/subject.hh"
#include "tests/broker/accounts/tenancy.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <array>
#include <list>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

/// What docs/slow-consumers.md promises to one subscription. A payload is the number of its
/// message, and the rules are checked for each subject.
struct screen_model {
  struct subject_state {
    std::size_t first = 0;  ///< the oldest and the newest message since the SUB
    std::size_t newest = 0;
    duration newest_at{};
    duration behind_since{};  ///< the time of the oldest message that nothing has made up for
    std::size_t got = 0;
    duration next_at = duration::min();  ///< no value may arrive earlier without an exception
  };

  [[nodiscard]] bool may_get(const std::string& subject) const {
    return protocol::matches(pattern, subject) && !(is_restricted && subject == "px.0");
  }
  void on_published(const std::string& subject, std::size_t number, duration now) {
    subject_state& state = subjects[subject];
    if (state.first == 0) state.first = number;
    if (state.got == state.newest) state.behind_since = now;
    state.newest = number;
    state.newest_at = now;
    ++offered;
  }
  /// `is_on_time`: no PING, request or stall has moved these messages.
  void read(duration now, duration interval, bool is_on_time) {
    std::istringstream text(member.take());
    for (std::string verb, subject, rest; text >> verb;) {
      if (verb != "MSG") continue;
      std::size_t number = 0;
      std::getline(text >> subject, rest) >> number;
      subject_state& state = subjects[subject];
      ASSERT_TRUE(state.first != 0 && number >= state.first) << subject << " is not its own";
      ASSERT_GT(number, state.got) << subject << " goes backwards or comes twice";
      if (is_on_time) {
        EXPECT_EQ(number, state.newest) << subject;
        EXPECT_GE(now, state.next_at) << subject;
      }
      state.next_at = is_on_time && state.got != 0 ? now + interval : duration::min();
      state.got = number;
      state.behind_since = state.newest_at;
      requests_due -= rest.find("inbox") == std::string::npos ? 0U : 1U;
      ++delivered;
    }
  }

  tenancy::member member;
  std::string name;
  std::string pattern;
  bool is_restricted = false;
  std::map<std::string, subject_state> subjects{};
  std::size_t offered = 0;
  std::size_t delivered = 0;
  std::size_t requests_due = 0;
  duration resumed_at{};
};

/// One worker with a feed, and screens that join, stall, flush and leave at random. With a
/// `max_pending` that holds only some of the twelve subjects, the tables fill. A screen may then
/// lose values, but each message that it misses is still counted once.
class market_scenario {
 public:
  market_scenario(std::uint64_t seed, std::uint64_t max_pending)
      : dice_(seed), interval_(seed % 2 == 0 ? 16ms : 400ms), may_lose_(max_pending != 0) {
    const auth::slow_consumer_rule rule{.policy = protocol::slow_consumer_policy::keep_last,
                                        .max_pending = max_pending,
                                        .interval = interval_,
                                        .subjects = {"px.>"},
                                        .max_unsent = 1024,
                                        .report_loss = !may_lose_};
    cluster_["A"].stream_exports.push_back({.subject = "px.>"});
    cluster_["B"].stream_imports.push_back(import_of("A", "px.>"));
    for (const char* const name : users) {
      auth::user& user = cluster_.logins(0).add(name);
      user.account = name == users[3] ? "B" : "A";
      user.flow.slow_consumer = rule;
      if (name == users[2]) user.may.emplace().subscribe.deny.push_back({"px.0", {}});
    }
    cluster_.reload();
  }

  /// returns: the number of lost messages.
  std::uint64_t run() {
    auto feed = cluster_.connect("A");
    for (int step = 0; step < 500 && !testing::Test::HasFailure(); ++step) {
      const std::uint64_t choice = dice_.below(100);
      if (screens_.size() < 2 || (choice < 4 && screens_.size() < 10))
        join();
      else if (choice < 60)
        publish(feed, choice >= 57);
      else if (choice < 88)
        pass_time();
      else
        disturb(choice);
    }
    while (!screens_.empty()) leave(screens_.begin());
    const counters& counts = cluster_.worker(0).counts();
    EXPECT_EQ(counts.policy_conflated_msgs.value() + counts.policy_dropped_msgs.value(), missed_);
    return counts.policy_dropped_msgs.value() - counts.policy_replaced_msgs.value();
  }

 private:
  using screen_list = std::list<screen_model>;
  static constexpr std::array<const char*, 4> users{"one", "equal", "restricted", "importer"};

  void join() {
    const std::uint64_t user = dice_.below(users.size());
    const std::string pattern = std::array{"px.*", "px.*", "px.1", ">"}[dice_.below(4)];
    const std::string name = "screen" + std::to_string(++joined_);
    screens_.push_back({cluster_.connect(users[user]), name, pattern, user == 2});
    screens_.back().member.send(R"(CONNECT {"name":")" + name + "\"}\r\nSUB " + pattern + " 1\r\n");
  }

  void publish(tenancy::member& feed, bool is_request) {
    const std::string subject = "px." + std::to_string(dice_.below(1 + dice_.below(12)));
    const auto [last, is_new] = last_tick_.try_emplace(subject, now_);
    const bool is_quiet = now_ - std::exchange(last->second, now_) > 3 * interval_ || is_new;
    feed.publish(subject, std::to_string(++published_) + std::string(100, ' '),
                 is_request ? "inbox" : "");
    for (screen_model& each : screens_) {
      const bool is_due = each.may_get(subject);
      if (is_due) each.on_published(subject, published_, now_);
      if (is_due && is_request) ++each.requests_due;
      if (each.member.on_wire().stalled) continue;
      each.read(now_, interval_, !is_request && !may_lose_);
      if (!is_due || may_lose_) continue;
      EXPECT_TRUE(each.subjects[subject].got == published_ || !(is_quiet || is_request)) << subject;
    }
  }

  void pass_time() {
    for (std::uint64_t left = dice_.chance(1, 10) ? 40 : 1 + dice_.below(3); left > 0; --left) {
      now_ += interval_ / 8;
      cluster_.advance(interval_ / 8);
      for (screen_model& each : screens_) {
        if (each.member.on_wire().stalled) continue;
        each.read(now_, interval_, !may_lose_);
        if (may_lose_) continue;
        for (const auto& [subject, state] : each.subjects) {
          const duration wait_max =
              state.got == 0 ? std::min<duration>(interval_, 250ms) : interval_ * 10 / 8;
          EXPECT_TRUE(state.got == state.newest ||
                      now_ - std::max(state.behind_since, each.resumed_at) <= wait_max)
              << subject << " is overdue";
        }
      }
    }
  }

  void disturb(std::uint64_t choice) {
    const auto one =
        std::next(screens_.begin(), static_cast<std::ptrdiff_t>(dice_.below(screens_.size())));
    wire& connection = one->member.on_wire();
    if (choice < 92 && !connection.stalled) {
      connection.stalled = true;
    } else if (choice < 92) {
      resume(*one);
    } else if (choice < 97) {
      one->member.send("PING\r\n");
      if (!connection.stalled) expect_everything(*one);
    } else {
      leave(one);
    }
  }

  void resume(screen_model& one) {
    one.member.on_wire().stalled = false;
    one.member.on_wire().drain();
    cluster_.settle();
    one.read(now_, interval_, false);
    one.resumed_at = now_;
  }

  flow_summary flow_of(const screen_model& one) {
    const broker& server = *cluster_.worker(0).broker_;
    for (std::size_t place = 0; place < server.places(); ++place)
      if (const auto shown = server.summary(place); shown && shown->name == one.name)
        return shown->flow;
    ADD_FAILURE() << "the screen is not connected";
    return {};
  }

  /// After a flush, each message has been delivered, replaced or lost. A screen that has lost none
  /// has all last values.
  void expect_everything(screen_model& one) {
    resume(one);
    const flow_summary counted = flow_of(one);
    EXPECT_EQ(one.delivered + counted.totals.conflated + counted.dropped.messages, one.offered);
    if (counted.dropped.messages > counted.totals.replaced) return;
    for (const auto& [subject, state] : one.subjects) EXPECT_EQ(state.got, state.newest) << subject;
    EXPECT_EQ(one.requests_due, 0U);
  }

  void leave(screen_list::iterator one) {
    one->member.send(dice_.chance(1, 2) ? "UNSUB 1\r\n" : "PING\r\n");
    expect_everything(*one);
    missed_ += one->offered - one->delivered;
    one->member.on_wire().reset();
    cluster_.settle();
    screens_.erase(one);
  }

  tenancy cluster_{1, 1};
  random dice_;
  duration interval_;
  bool may_lose_;
  duration now_{};
  screen_list screens_;
  std::map<std::string, duration> last_tick_;
  std::size_t joined_ = 0;
  std::size_t published_ = 0;
  std::size_t missed_ = 0;
};

TEST(value_table, follows_the_manual_while_readers_join_stall_flush_and_leave) {
  const auto seeds = support::seeds_up_to(6);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    EXPECT_EQ(market_scenario(seed, 0).run(), 0U);
  }
}

TEST(value_table, accounts_for_every_value_when_the_tables_are_full) {
  const auto seeds = support::seeds_up_to(12);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const std::uint64_t rows = 1 + seed / 2 % 4;
    EXPECT_GT(market_scenario(seed, rows * 450).run(), 0U) << "no table has been full";
  }
}

}  // namespace
}  // namespace wirebird::broker
