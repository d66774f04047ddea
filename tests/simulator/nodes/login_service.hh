#pragma once

#include "dataplane/broker/types/auth_client.hh"
#include "tests/simulator/network/timeline.hh"

#include <deque>

namespace wirebird::simulator {

/// The users of a node's current configuration.
struct user_directory {
  std::map<std::string, std::shared_ptr<const auth::user>> by_name;
  std::uint64_t generation = 1;
};

/// Stands in for one worker's login helper. It accepts every known user after a random delay.
class login_service final : public broker::auth_client {
 public:
  login_service(timeline& time, actor& worker, const user_directory& users, duration delay_max)
      : time_(time), pending_(time), worker_(worker), users_(users), delay_max_(delay_max) {}

  [[nodiscard]] bool ask(auth::login_question& question) noexcept override {
    auth::login_answer answer;
    answer.client = question.client;
    answer.attempt = question.attempt;
    answer.generation = users_.generation;
    if (const auto found = users_.by_name.find(question.said.user); found != users_.by_name.end()) {
      answer.outcome = auth::verdict::accepted;
      answer.user = found->second;
    }
    pending_.after(time_.any_time_below(delay_max_), [this, answer] {
      answers_.push_back(answer);
      worker_.wake();
    });
    return true;
  }
  [[nodiscard]] std::optional<auth::login_answer> next_answer() noexcept override {
    if (answers_.empty()) return std::nullopt;
    auth::login_answer next = std::move(answers_.front());
    answers_.pop_front();
    return next;
  }

 private:
  timeline& time_;
  agenda pending_;
  actor& worker_;
  const user_directory& users_;
  duration delay_max_;
  std::deque<auth::login_answer> answers_;
};

}  // namespace wirebird::simulator
