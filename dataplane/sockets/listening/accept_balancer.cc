#include "dataplane/sockets/listening/accept_balancer.hh"

#include <cerrno>

#include <fcntl.h>
#include <unistd.h>

namespace wirebird::sockets {

accept_balancer::accept_balancer(std::size_t workers, worker_loads* loads, connection_role role)
    : loads_(loads), role_(role) {
  for (std::size_t i = 0; i < workers && error_ == 0; ++i) {
    int both[2] = {-1, -1};
    if (pipe2(both, O_NONBLOCK | O_CLOEXEC) != 0) error_ = errno;
    pipes_.push_back({both[0], both[1]});
  }
}

accept_balancer::~accept_balancer() {
  for (const ends& each : pipes_) {
    for (int left = take_from(each.out); left >= 0; left = take_from(each.out)) close(left);
    close(each.out);
    close(each.in);
  }
}

std::size_t accept_balancer::next(instant now) noexcept {
  const worker_loads::candidates all{.count = static_cast<unsigned>(pipes_.size())};
  const auto take_turn = [&] {
    return static_cast<unsigned>(next_.fetch_add(1, std::memory_order_relaxed) % all.count);
  };
  if (loads_ == nullptr || role_ == connection_role::monitoring) return take_turn();
  if (const auto worker = loads_->place_accepted_link(role_, 0, all, now)) return *worker;
  unsigned turn = take_turn();
  for (unsigned i = 0; i < all.count && loads_->is_kept_for_links(turn, all, now); ++i)
    turn = take_turn();
  return loads_->choose(turn, all, now);
}

// pipe(7): writes of up to PIPE_BUF bytes are whole or not at all, whatever else writes.
bool accept_balancer::hand_over(std::size_t worker, int descriptor) noexcept {
  return write(pipes_[worker].in, &descriptor, sizeof descriptor) == sizeof descriptor;
}

int take_from(int inbox) noexcept {
  int descriptor = -1;
  return read(inbox, &descriptor, sizeof descriptor) == sizeof descriptor ? descriptor : -1;
}

}  // namespace wirebird::sockets
