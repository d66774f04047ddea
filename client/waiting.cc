#include "client/waiting.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <system_error>

#include <sys/epoll.h>
#include <sys/timerfd.h>

namespace wirebird::client {

namespace {

/// At least a nanosecond, because zero would switch a timer off.
timespec time_until(clock::time_point end) {
  const auto left =
      std::max(std::chrono::nanoseconds(end - clock::now()), std::chrono::nanoseconds(1));
  return {left / std::chrono::seconds(1), (left % std::chrono::seconds(1)).count()};
}

int checked(int result) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), "cannot prepare to wait");
  return result;
}

}  // namespace

void wait_set::sleep(clock::time_point end) {
  if (deadline_ == clock::time_point{}) return;
  const timespec left = time_until(std::min(end, deadline_));
  ppoll(events_.data(), events_.size(), &left, nullptr);
}

int wait_descriptor::arm(const wait_set& awaited) {
  if (!epoll_) {
    timer_.reset(checked(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)));
    owned_descriptor timer(checked(epoll_create1(EPOLL_CLOEXEC)));
    epoll_event expiry{EPOLLIN, {}};
    checked(epoll_ctl(timer.get(), EPOLL_CTL_ADD, timer_.get(), &expiry));
    epoll_ = std::move(timer);
  }
  // A closed socket stays in the set while a child process has a copy. So each registration fires
  // only once, and this call takes the old events.
  std::array<epoll_event, 4> old{};
  epoll_wait(epoll_.get(), old.data(), old.size(), 0);
  for (const pollfd& event : awaited.events()) {
    static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT);
    epoll_event wanted{static_cast<std::uint32_t>(event.events) | EPOLLONESHOT, {}};
    if (epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, event.fd, &wanted) != 0)
      checked(epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, event.fd, &wanted));
  }
  const itimerspec once{{}, time_until(awaited.deadline())};
  checked(timerfd_settime(timer_.get(), 0, &once, nullptr));
  return epoll_.get();
}

}  // namespace wirebird::client
