// Logins on the helper's threads: each question gets one answer, and guesses delay no other client.
#include "control/server/login/login_helper.hh"

#include "dataplane/worker/clock.hh"

#include <chrono>
#include <semaphore>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using namespace std::chrono_literals;

std::shared_ptr<const auth::authenticator> one_user() {
  auth::rules rules;
  rules.users.emplace_back();
  rules.users.back().name = "a";
  rules.users.back().password = auth::secret("pa");
  return std::make_shared<const auth::authenticator>(
      std::make_shared<const auth::rules>(std::move(rules)), 1);
}

auth::login_question question(std::uint64_t client, bool good) {
  auth::login_question made;
  made.client = client;
  made.said.user = "a";
  made.said.password = auth::secret(good ? "pa" : "no");
  return made;
}

TEST(login_helper, answers_every_question_of_every_window_once) {
  constexpr std::uint64_t questions = 20'000;
  struct worker_like {
    auth_queue* window = nullptr;
    std::counting_semaphore<> woken{0};
  };
  std::vector<worker_like> workers(2);  // outlive the helper, which may still be waking one
  login_helper helper(3);
  helper.judge_by(one_user());
  for (worker_like& each : workers)
    each.window = &helper.open_window([&each] { each.woken.release(); });
  helper.start();
  const auto work = [](worker_like& self) {
    std::vector<int> answers(questions);
    std::uint64_t asked = 0;
    for (std::uint64_t answered = 0; answered < questions;) {
      while (asked < questions) {
        auth::login_question next = question(asked, asked % 2 == 0);
        if (!self.window->ask(next)) {
          EXPECT_EQ(next.said.user, "a") << "not taken";
          break;
        }
        ++asked;
      }
      while (const auto answer = self.window->next_answer()) {
        ++answers[answer->client];
        EXPECT_EQ(answer->user != nullptr, answer->client % 2 == 0);
        ++answered;
      }
      if (answered < asked && !self.woken.try_acquire_for(20s)) {
        ADD_FAILURE() << "the helper was not woken";
        return;
      }
    }
    for (const int count : answers) EXPECT_EQ(count, 1);
  };
  std::vector<std::thread> threads;
  for (worker_like& each : workers) threads.emplace_back(work, std::ref(each));
  for (std::thread& each : threads) each.join();
}

TEST(login_helper, takes_no_more_than_its_queue_holds) {
  login_helper helper(1);
  helper.judge_by(one_user());
  auth_queue& window = helper.open_window([] {});
  std::size_t taken = 0;
  for (auth::login_question next = question(1, true); window.ask(next); next = question(1, true))
    ++taken;
  EXPECT_EQ(taken, worker::logins_queued_max);
}

/// A hash with another cost: it fits no password, but computing it takes time.
std::string hash_of_cost(const std::string& cost) {
  return "$2a$" + cost + "$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
}

const std::string hash_of_u_u = hash_of_cost("05");
const std::string hash_of_word = "$2a$12$CCCCCCCCCCCCCCCCCCCCC.xEan.wcvnhWHIaAXdeHW/bb1uHlKa0C";

/// A helper with one queue, and users given as name and password.
class judged_logins : public testing::Test {
 protected:
  void judge(const std::vector<std::pair<std::string, std::string>>& users) {
    auth::rules rules;
    for (const auto& [name, password] : users) {
      rules.users.emplace_back();
      rules.users.back().name = name;
      rules.users.back().password = auth::secret(password);
    }
    helper_.judge_by(std::make_shared<const auth::authenticator>(
        std::make_shared<const auth::rules>(std::move(rules)), 1));
  }
  void ask(std::uint64_t client, const std::string& name, const std::string& password,
           duration left, std::uint32_t from = 1) {
    auth::login_question made;
    made.client = client;
    made.from = ip_address::from_v4(from);
    made.said.user = name;
    made.said.password = auth::secret(password);
    made.expires = worker::read_clock() + left;
    ASSERT_TRUE(window_.ask(made));
  }
  auth::login_answer next_answer() {
    for (;;) {
      if (auto answer = window_.next_answer()) return std::move(*answer);
      if (woken_.try_acquire_for(20s)) continue;
      ADD_FAILURE() << "no answer";
      return {};
    }
  }

  std::counting_semaphore<> woken_{0};
  login_helper helper_{1};
  auth_queue& window_ = helper_.open_window([this] { woken_.release(); });
};

TEST_F(judged_logins, expired_question_is_not_computed) {
  judge({{"a", hash_of_cost("12")}});  // 0.2 s and more each
  for (int i = 0; i < 500; ++i) ask(1, "a", "guess", -1s);
  helper_.start();
  for (int i = 0; i < 500; ++i)
    EXPECT_EQ(next_answer().outcome, auth::verdict::none) << "100 s of work, had they been judged";
}

TEST_F(judged_logins, question_that_expires_before_its_answer_is_not_computed) {
  judge({{"a", hash_of_cost("12")}});
  helper_.start();
  ask(1, "a", "guess", 60s);
  EXPECT_EQ(next_answer().outcome, auth::verdict::refused);
  for (int i = 0; i < 5; ++i) {
    ask(1, "a", "guess", 30ms);
    EXPECT_EQ(next_answer().outcome, auth::verdict::none) << "although it was still time to begin";
  }
}

// A hash that takes longer than the login timeout once kept all other clients out.
TEST_F(judged_logins, expensive_hash_delays_no_other_user) {
  judge({{"dear", hash_of_cost("14")}, {"clear", "word"}, {"cheap", hash_of_u_u}});
  helper_.start();
  ask(1, "dear", "guess", 60s);
  EXPECT_EQ(next_answer().outcome, auth::verdict::refused);
  ask(2, "clear", "word", 20ms);
  EXPECT_EQ(next_answer().outcome, auth::verdict::accepted);
  auth::verdict outcome = auth::verdict::none;
  for (int i = 0; i < 20 && outcome == auth::verdict::none; ++i) {  // the machine may pause
    ask(3, "cheap", "U*U", 500ms);
    outcome = next_answer().outcome;
  }
  EXPECT_EQ(outcome, auth::verdict::accepted);
}

TEST_F(judged_logins, clear_passwords_do_not_wait_for_hashes) {
  judge({{"hashed", hash_of_cost("13")}, {"clear", "word"}});
  for (std::uint64_t i = 0; i < 100; ++i) ask(i, "hashed", "guess", 60s);
  for (std::uint64_t i = 100; i < 200; ++i) ask(i, "clear", "word", 60s);
  helper_.start();
  std::size_t guesses = 0;
  for (int i = 0; i < 100;) {
    const auth::login_answer answer = next_answer();
    if (answer.client < 100)
      ++guesses;
    else
      EXPECT_EQ((++i, answer.outcome), auth::verdict::accepted);
  }
  EXPECT_LT(guesses, 50U) << "these take some 30 s";
}

TEST_F(judged_logins, a_hash_from_another_address_waits_for_one_or_two_and_not_for_a_hundred) {
  judge({{"a", hash_of_cost("10")}, {"b", hash_of_u_u}});
  for (std::uint64_t i = 0; i < 100; ++i) ask(i, "a", "guess", 60s, 1);
  ask(100, "b", "U*U", 60s, 2);
  helper_.start();
  std::size_t before = 0;
  while (next_answer().client != 100) ++before;
  EXPECT_LT(before, 20U);
}

TEST_F(judged_logins, the_same_right_password_is_computed_once) {
  judge({{"a", hash_of_word}});
  for (std::uint64_t i = 0; i < 500; ++i) ask(i, "a", "word", 60s);
  helper_.start();
  const instant begin = worker::read_clock();
  for (int i = 0; i < 500; ++i) EXPECT_EQ(next_answer().outcome, auth::verdict::accepted);
  EXPECT_LT(worker::read_clock() - begin, 20s) << "each for itself: 50 s and more";
}

TEST_F(judged_logins, too_many_that_wait_for_a_hash_are_told_to_ask_later) {
  judge({{"a", hash_of_cost("12")}, {"clear", "word"}});
  helper_.start();
  for (std::uint64_t i = 0; i < worker::logins_hashed_max + 100; ++i) ask(i, "a", "guess", 60s);
  std::size_t later = 0;
  while (later < 90) later += next_answer().outcome == auth::verdict::later ? 1U : 0U;
  ask(9999, "clear", "word", 60s);
  for (auth::login_answer answer = next_answer();; answer = next_answer())
    if (answer.client == 9999) break;
}

TEST_F(judged_logins, many_refusals_come_late_and_the_right_password_at_once) {
  judge({{"a", "word"}});
  helper_.start();
  duration delay{};
  for (int round = 0; round < 6; ++round) {
    for (std::uint64_t i = 0; i < 1000; ++i) ask(i, "a", "guess", 60s);
    for (std::uint64_t i = 0; i < 1000; ++i) delay = next_answer().delay;
  }
  EXPECT_GT(delay, 0s);
  ask(1, "a", "guess", 60s, 2);
  EXPECT_EQ(next_answer().delay, 0s) << "another address";
  ask(1, "a", "word", 60s);
  const auth::login_answer good = next_answer();
  EXPECT_EQ(good.outcome, auth::verdict::accepted);
  EXPECT_EQ(good.delay, 0s);
}

TEST(login_helper, stops_with_questions_in_its_queue) {
  login_helper helper(1);
  helper.judge_by(one_user());
  std::atomic<bool> over = false;
  auth_queue& window = helper.open_window([&] { EXPECT_FALSE(over); });
  helper.start();
  for (int i = 0; i < 500; ++i) {
    auth::login_question next = question(1, true);
    static_cast<void>(window.ask(next));
  }
  helper.stop();
  over = true;
  auth::login_question late = question(1, true);
  static_cast<void>(window.ask(late));
}

}  // namespace
}  // namespace wirebird::agent
