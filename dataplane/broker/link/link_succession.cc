#include "dataplane/broker/link/link_succession.hh"

#include "dataplane/broker/link/link_session.hh"

namespace wirebird::broker {
namespace {

constexpr duration predecessor_check_interval = 10ms;

}  // namespace

bool link_succession::has_predecessor() const noexcept {
  return peer_ != 0 && all_.has_older(peer_, static_cast<std::uint32_t>(owner_.id()));
}

void link_succession::wait_for_predecessors(instant now) {
  if (!has_predecessor() || !owner_.is_open()) return;
  owner_.pause(pause_reason::predecessor);
  owner_.flow().timers.arm(*this, now + predecessor_check_interval);
}

void link_succession::on_timer(instant now) {
  owner_.keepalive_.forget_pings();
  wait_for_predecessors(now);
  if (is_armed()) return;
  // The last messages of a predecessor on another worker may still be on the lanes.
  owner_.set_admitted_bytes(0);
  owner_.resume(pause_reason::predecessor, now);
}

void link_succession::hold_successors() noexcept {
  if (!slot_) slot_ = hold_successors_of(owner_.id());
}

void link_succession::on_closed() noexcept {
  disarm();
  if (slot_) all_.remove(*slot_);
  slot_.reset();
}

}  // namespace wirebird::broker
