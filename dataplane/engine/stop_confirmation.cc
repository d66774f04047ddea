#include "dataplane/engine/stop_confirmation.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/api/engine_port.hh"
#include "protocol/writer.hh"

#include <chrono>
#include <utility>

namespace wirebird::engine {

void stop_confirmation::request(broker::engine_link& link, instant now) {
  if (!link.is_open() || !link.confirm_messages(now) || !link.is_open()) return;
  link_ = &link;
  on_timer(now);
}

void stop_confirmation::end() noexcept {
  if (std::exchange(link_, nullptr) == nullptr) return;
  disarm();
  publish(0);
}

void stop_confirmation::on_timer(instant now) {
  constexpr duration update_interval = std::chrono::milliseconds(100);
  WIREBIRD_ASSERT(is_awaited());
  publish(link_->unsent_before_confirmation() + protocol::ping_line.size());
  timers_.arm(*this, now + update_interval);
}

void stop_confirmation::publish(std::uint64_t bytes) noexcept {
  WIREBIRD_ASSERT((bytes > 0) == is_awaited());
  total_ += bytes - std::exchange(published_, bytes);  // a decrease wraps around
}

}  // namespace wirebird::engine
