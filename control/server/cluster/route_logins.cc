#include "control/server/cluster/route_logins.hh"

#include "dataplane/auth/password.hh"

#include <algorithm>

#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::agent {

route_logins::route_logins() : bell_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}

bool route_logins::is_proven(const auth::secret& kept, const auth::secret& said) {
  const std::lock_guard held(lock_);
  return proven_.kept.reveal() == kept.reveal() && auth::is_password(proven_.said, said);
}

void route_logins::ask(std::uint64_t route, const std::string& address, auth::secret kept,
                       auth::secret said) {
  const std::lock_guard held(lock_);
  questions_.push_back({route, address, std::move(kept), std::move(said)});
  thread_.start(1);
  for (; tasks_ < questions_.size(); ++tasks_) thread_.post([this] { answer_next(); });
}

void route_logins::forget(std::uint64_t route) {
  const std::lock_guard held(lock_);
  std::erase_if(questions_, [route](const question& one) { return one.route == route; });
}

route_logins::question route_logins::take_next() {
  auto next = std::ranges::find_if(
      questions_, [this](const question& one) { return one.address != last_address_; });
  if (next == questions_.end()) next = questions_.begin();
  question taken = std::move(*next);
  questions_.erase(next);
  last_address_ = taken.address;
  return taken;
}

std::optional<std::pair<std::uint64_t, bool>> route_logins::next_answer() {
  const std::lock_guard held(lock_);
  if (answers_.empty()) {
    eventfd_t rings = 0;
    static_cast<void>(eventfd_read(bell_.get(), &rings));
    return std::nullopt;
  }
  const auto found = answers_.back();
  answers_.pop_back();
  return found;
}

void route_logins::answer_next() {
  std::unique_lock held(lock_);
  --tasks_;
  if (questions_.empty()) return;
  question next = take_next();
  held.unlock();
  const bool is_right = auth::is_password(next.kept, next.said);
  held.lock();
  answers_.emplace_back(next.route, is_right);
  if (is_right) proven_ = std::move(next);
  static_cast<void>(eventfd_write(bell_.get(), 1));
}

}  // namespace wirebird::agent
