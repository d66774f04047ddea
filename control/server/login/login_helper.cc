#include "control/server/login/login_helper.hh"

#include "dataplane/worker/clock.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <time.h>

namespace wirebird::agent {

namespace {

/// Processor time: a pause of this thread says nothing about the next computation.
duration own_cpu_time() noexcept {
  timespec used{};
  static_cast<void>(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used));
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

auth::login_answer without_verdict(const auth::login_question& asked, auth::verdict why) {
  auth::login_answer made;
  made.client = asked.client;
  made.attempt = asked.attempt;
  made.outcome = why;
  return made;
}

}  // namespace

login_helper::login_helper(std::size_t threads)
    : thread_count_(std::max<std::size_t>(threads, 2)),
      turns_(worker::logins_hashed_max, thread_count_) {}

login_helper::~login_helper() {
  stop();
}

auth_queue& login_helper::open_window(std::function<void()> wake) {
  windows_.push_back(std::make_unique<auth_queue>([this] { ring(); }, std::move(wake)));
  return *windows_.back();
}

void login_helper::judge_by(std::shared_ptr<const auth::authenticator> next) {
  const lock guard(state_);
  judge_ = std::move(next);
  times_.forget();
}

std::shared_ptr<const auth::authenticator> login_helper::judge() {
  const lock guard(state_);
  return judge_;
}

void login_helper::start() {
  if (threads_.empty()) threads_.emplace_back([this] { run_first(); });
  while (threads_.size() <= thread_count_) threads_.emplace_back([this] { run_hashing(); });
}

void login_helper::stop() {
  {
    const lock guard(state_);
    stopping_.store(true, std::memory_order_release);
  }
  waiting_.notify_all();
  ring();
  for (std::thread& each : threads_) each.join();
  threads_.clear();
}

void login_helper::ring() noexcept {
  // Sequentially consistent, so that notify_one() cannot look for a waiter before the increment.
  ++rung_;
  rung_.notify_one();
}

void login_helper::run_first() {
  for (std::uint32_t heard = rung_; !stopping_; heard = rung_)
    if (!look_at_questions()) rung_.wait(heard);
}

/// Takes one question of each worker. returns: whether there was any.
bool login_helper::look_at_questions() {
  bool any = false;
  for (const auto& each : windows_) {
    if (stopping_.load(std::memory_order_acquire)) return true;
    auto question = each->next_question();
    if (question == nullptr) continue;
    any = true;
    look_at(*each, std::move(question), judge());
  }
  return any;
}

void login_helper::look_at(auth_queue& from, std::unique_ptr<auth::login_question> question,
                           const std::shared_ptr<const auth::authenticator>& by) {
  if (by->delegates(*question)) return delegate_->take({std::move(question), &from}, by);
  if (auto answer = by->judge_at_once(*question)) {
    if (by->delegates(*question, *answer)) return delegate_->take({std::move(question), &from}, by);
    note(*question, *answer, duration::zero());
    connections_.admit(by->configured(), *question, *answer, worker::read_clock());
    from.answer(std::move(*answer));
    return;
  }
  std::optional<hashed_login> dropped;
  {
    const lock guard(state_);
    dropped = turns_.add({std::move(question), &from});
  }
  waiting_.notify_one();
  if (dropped) dropped->window->answer(without_verdict(*dropped->question, auth::verdict::later));
}

void login_helper::run_hashing() {
  lock guard(state_);
  while (!stopping_.load(std::memory_order_relaxed)) {
    const std::optional<hashed_login> next = turns_.next();
    if (!next) {
      waiting_.wait(guard);
      continue;
    }
    const auto by = judge_;
    guard.unlock();
    auth::login_answer answer = judge_hashed(*next->question, *by);
    if (by->delegates(*next->question, answer)) {
      delegate_->take({std::make_unique<auth::login_question>(*next->question), next->window}, by);
    } else {
      connections_.admit(by->configured(), *next->question, answer, worker::read_clock());
      next->window->answer(std::move(answer));
    }
    guard.lock();
    turns_.finish(*next);
  }
}

auth::login_answer login_helper::judge_hashed(const auth::login_question& asked,
                                              const auth::authenticator& by) {
  // Another client may have proved the same password meanwhile.
  std::optional<auth::login_answer> answer = by.judge_at_once(asked);
  duration took{};
  if (!answer) {
    const unsigned cost = by.bcrypt_cost(asked);
    // Skips a hash whose answer would come too late.
    if (!is_in_time(asked, cost, by.login_time(asked.kind)))
      return without_verdict(asked, auth::verdict::none);
    const duration before = own_cpu_time();
    answer = by.judge(asked);
    took = own_cpu_time() - before;
    const lock guard(state_);
    times_.on_computed(cost, took, worker::read_clock());
  }
  note(asked, *answer, took);
  return std::move(*answer);
}

bool login_helper::is_in_time(const auth::login_question& asked, unsigned cost,
                              duration login_time) {
  const instant now = worker::read_clock();
  const lock guard(state_);
  return now < asked.expires && asked.expires - now >= times_.needed(cost, login_time, now);
}

void login_helper::note(const auth::login_question& asked, auth::login_answer& answer,
                        duration took) {
  const ip_address from = login_turns::source_of(asked.from);
  const instant now = worker::read_clock();
  const lock guard(state_);
  if (answer.outcome == auth::verdict::refused)
    answer.delay = pace_.on_refused(from, took, now);
  else if (!asked.said.empty() ||
           !asked.said.nkey.empty())  // a login as no_auth_user proves no password
    pace_.on_accepted(from, now);
}

}  // namespace wirebird::agent
