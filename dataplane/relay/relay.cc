#include "dataplane/relay/relay.hh"

#include "dataplane/relay/limits.hh"
#include "dataplane/relay/link.hh"

#include <algorithm>
#include <utility>

namespace wirebird::relay {

relay::relay(control_dialer& control, timer_wheel& timers, stream::scheduler& tasks) noexcept
    : control_(control), timers_(timers), tasks_(tasks), open_max_(connections_max) {}

relay::~relay() = default;

stream::handler* relay::on_accepted(stream::connection& client, instant now) {
  make_room(now);
  counts_.connections.add();
  auto made = std::make_unique<link>(*this, client);
  made->position = links_.size();
  links_.push_back(std::move(made));
  link& fresh = *links_.back();
  open_.push_back(fresh);
  ++open_count_;
  fresh.start(now);
  return &fresh.client_handler();
}

void relay::limit(std::size_t connections) noexcept {
  open_max_ = std::clamp<std::size_t>(connections, 1, connections_max);
}

void relay::make_room(instant now) {
  if (open_count_ < open_max_) return;
  counts_.evicted.add();
  open_.front().abort(now);
}

void relay::remove(const link& ended) noexcept {
  const std::size_t position = ended.position;
  std::swap(links_[position], links_.back());
  links_[position]->position = position;
  links_.pop_back();
}

void relay::shutdown(instant now) {
  for (const auto& each : links_) each->close(now);
}

}  // namespace wirebird::relay
