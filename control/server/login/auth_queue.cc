#include "control/server/login/auth_queue.hh"

#include <utility>

namespace wirebird::agent {

auth_queue::auth_queue(std::function<void()> ring, std::function<void()> wake)
    : ring_(std::move(ring)), wake_(std::move(wake)) {}

auth_queue::~auth_queue() {
  while (next_question() != nullptr) continue;
  while (next_answer()) continue;
}

bool auth_queue::ask(auth::login_question& question) noexcept {
  if (open_ >= worker::logins_queued_max + parked_) return false;
  auto copy = std::make_unique<auth::login_question>(std::move(question));
  if (!questions_.push(copy.get())) {
    question = std::move(*copy);
    return false;
  }
  static_cast<void>(copy.release());
  ++open_;
  ring_();
  return true;
}

std::optional<auth::login_answer> auth_queue::next_answer() noexcept {
  auth::login_answer* found = nullptr;
  if (!answers_.pop(found)) return std::nullopt;
  const std::unique_ptr<auth::login_answer> owned(found);
  --open_;
  return std::move(*owned);
}

std::unique_ptr<auth::login_question> auth_queue::next_question() noexcept {
  auth::login_question* found = nullptr;
  return std::unique_ptr<auth::login_question>(questions_.pop(found) ? found : nullptr);
}

bool auth_queue::park() {
  if (parked_ == parked_max) return false;
  ++parked_;
  wake_();
  return true;
}

void auth_queue::answer(auth::login_answer given) {
  auto copy = std::make_unique<auth::login_answer>(std::move(given));
  {
    // Always has room: ask() allows no more open questions than fit into the answers' queue.
    const std::lock_guard guard(answering_);
    if (answers_.push(copy.get())) static_cast<void>(copy.release());
  }
  wake_();
}

}  // namespace wirebird::agent
