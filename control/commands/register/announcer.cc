#include "control/commands/register/announcer.hh"

#include <exception>
#include <utility>

namespace wirebird::commands {

announcer::announcer(std::unique_ptr<control::directory> in, std::chrono::milliseconds renewal,
                     reporter report)
    : in_(std::move(in)),
      renewal_(renewal),
      report_(std::move(report)),
      thread_([this] { run(); }) {}

announcer::~announcer() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  set_listed(false);
  thread_.join();
}

void announcer::set_listed(bool is_wanted) {
  const std::lock_guard lock(mutex_);
  is_wanted_ = is_wanted;
  changed_.notify_one();
}

void announcer::run() {
  constexpr std::chrono::milliseconds pause_after_failure{250};
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_wanted_ || is_ending_; });
    if (is_ending_) return;
    while (is_wanted_) {
      lock.unlock();
      const auto rest = announce() ? renewal_ : pause_after_failure;
      lock.lock();
      changed_.wait_for(lock, rest, [this] { return !is_wanted_; });
    }
    lock.unlock();
    withdraw();
  }
}

bool announcer::announce() {
  try {
    in_->announce();
    if (std::exchange(last_, outcome::announced) != outcome::announced)
      report_("announced", in_->name());
    return true;
  } catch (const std::exception& why) {
    if (std::exchange(last_, outcome::failed) != outcome::failed)
      report_("error", in_->name() + ": " + why.what());
    return false;
  }
}

void announcer::withdraw() {
  last_ = outcome::none;
  try {
    in_->withdraw();
    report_("withdrawn", in_->name());
  } catch (const std::exception& why) {
    report_("error", in_->name() + ": " + why.what());  // the time to live ends it
  }
}

}  // namespace wirebird::commands
