#include "dataplane/tcp/dialer.hh"

#include "dataplane/tcp/limits.hh"

#include <utility>

namespace wirebird::tcp {

dialer::dialer(stack& tcp, timer_wheel& timers, random& dice, source_choice source,
               flow_filter receives)
    : timed_dialer(timers),
      tcp_(tcp),
      dice_(dice),
      source_(std::move(source)),
      receives_(std::move(receives)) {}

bool dialer::claim(const four_tuple& tuple) {
  if (!claims_ || tuple.local.address != claims_->address) return true;
  if (!claims_->claim(tuple)) return false;
  claimed_.push_back(tuple);
  return true;
}

void dialer::release_ended() {
  if (!claims_) return;
  std::erase_if(claimed_, [this, &claims = *claims_](const four_tuple& each) {
    if (tcp_.status_of(each).is != state::closed) return false;
    claims.release(each);
    return true;
  });
}

// From a random port on, so that a peer cannot foresee the next one (RFC 6056 3.3.1).
stream::connection* dialer::connect(const endpoint& to, stream::handler& user, instant now) {
  const auto ours = source_(to.address);
  if (!ours) return nullptr;
  release_ended();
  const auto first = static_cast<unsigned>(dice_.below(limits::ephemeral_ports));
  for (unsigned i = 0; i < limits::ephemeral_ports; ++i) {
    const unsigned next = (first + i) % limits::ephemeral_ports;
    const endpoint local{*ours, static_cast<std::uint16_t>(limits::ephemeral_port_first + next)};
    if ((receives_ && !receives_(to, local)) || !claim({local, to})) continue;
    stream::connection* const opened = tcp_.connect(local, to, user, now);
    if (opened != nullptr || tcp_.is_full()) return opened;
  }
  return nullptr;
}

}  // namespace wirebird::tcp
