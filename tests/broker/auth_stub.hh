#pragma once

#include "dataplane/broker/types/auth_client.hh"
#include "tests/broker/world.hh"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Stands in for the service that checks logins, and answers when the test says so. A login is
/// right if user and password are the same text.
class auth_stub final : public auth_client {
 public:
  [[nodiscard]] bool ask(auth::login_question& question) noexcept override {
    if (questions.size() >= room) return false;
    questions.push_back(std::move(question));
    if (answers_at_once) judge_all();
    return true;
  }
  [[nodiscard]] std::optional<auth::login_answer> next_answer() noexcept override {
    if (answers.empty()) return std::nullopt;
    auth::login_answer next = std::move(answers.front());
    answers.pop_front();
    return next;
  }

  /// Adds a user whose password is its name.
  auth::user& add(const std::string& name) {
    users_.push_back(std::make_shared<auth::user>());
    users_.back()->name = name;
    return *users_.back();
  }
  std::shared_ptr<auth::user> forget(const std::string& name) {
    const auto place = std::ranges::find(users_, name, [](const auto& one) { return one->name; });
    auto gone = *place;
    users_.erase(place);
    return gone;
  }
  /// Replaces the user by a copy with the same name. returns: the copy and the old one.
  std::pair<std::shared_ptr<auth::user>, std::shared_ptr<auth::user>> replace(
      const std::string& name) {
    const auto place = std::ranges::find(users_, name, [](const auto& one) { return one->name; });
    auto next = std::make_shared<auth::user>(**place);
    return {next, std::exchange(*place, next)};
  }
  void judge_all() {
    for (const auth::login_question& asked : std::exchange(questions, {})) judge(asked);
  }
  void judge(const auth::login_question& asked) {
    auth::login_answer made;
    made.client = asked.client;
    made.attempt = asked.attempt;
    made.generation = generation;
    const std::string name = asked.said.empty() ? anonymous : asked.said.user;
    for (const auto& one : users_) {
      if (one->name != name) continue;
      if (!asked.said.empty() && asked.said.password.reveal() != name) continue;
      made.outcome = auth::verdict::accepted;
      made.user = one;
    }
    if (made.user == nullptr) made.outcome = refusal;
    if (made.user == nullptr) made.delay = delay;
    answers.push_back(std::move(made));
  }

  std::deque<auth::login_question> questions;
  std::deque<auth::login_answer> answers;
  std::size_t room = 100;
  bool answers_at_once = true;
  std::uint64_t generation = 1;
  std::string anonymous = "-";
  auth::verdict refusal = auth::verdict::refused;  ///< the verdict on a wrong login
  duration delay{};                                ///< delay of a refusal

 private:
  std::vector<std::shared_ptr<auth::user>> users_;
};

/// A broker that requires a login.
inline world_options guarded_by(auth_stub& judge) {
  world_options made;
  made.rules.login.required = true;
  made.auth = &judge;
  return made;
}

inline std::string login_as(const std::string& name) {
  return R"({"verbose":false,"pedantic":false,"user":")" + name + R"(","pass":")" + name + R"("})";
}

}  // namespace wirebird::broker
