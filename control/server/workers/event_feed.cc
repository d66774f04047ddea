#include "control/server/workers/event_feed.hh"

#include <utility>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;

std::uint64_t nanoseconds(instant at) noexcept {
  return static_cast<std::uint64_t>(at.time_since_epoch().count());
}

}  // namespace

void event_feed::watch() noexcept {
  // The previous control's unread events are lost.
  begins_anew_ = is_watched_.exchange(true, std::memory_order_relaxed);
}

std::string event_feed::resync(std::uint64_t lost, instant now) {
  return plane::encode(plane::resync{lost, nanoseconds(now)});
}

void event_feed::push(std::string packet) {
  if (lost_ > 0 || !waiting_.add(std::move(packet))) ++lost_;
}

template <typename Event>
void event_feed::about_client(std::uint64_t client, const endpoint& remote, std::string_view why,
                              instant now, Event event) {
  if (!is_watched()) return;
  const std::string address = to_string(remote.address);
  event.client = client;
  event.time_ns = nanoseconds(now);
  event.address = address;
  event.port = remote.port;
  event.reason = why;
  push(plane::encode(event));
}

void event_feed::on_opened(std::uint64_t client, const endpoint& remote, instant now) {
  about_client<plane::opened>(client, remote, {}, now);
}

void event_feed::on_closed(std::uint64_t client, const endpoint& remote, std::string_view why,
                           instant now) {
  about_client<plane::closed>(client, remote, why, now);
}

void event_feed::on_slow_consumer(std::uint64_t client, const endpoint& remote,
                                  std::string_view why, instant now) {
  about_client<plane::slow_consumer>(client, remote, why, now);
}

void event_feed::on_publishers_stalled(std::uint64_t client, const endpoint& remote,
                                       std::string_view name, std::string_view text,
                                       duration length, instant now) {
  plane::publishers_stalled event;
  event.name = name;
  event.milliseconds = static_cast<std::uint64_t>(length / std::chrono::milliseconds(1));
  about_client(client, remote, text, now, event);
}

void event_feed::on_configured(std::string_view changes, instant now) {
  if (!is_watched()) return;
  push(plane::encode(plane::configured{nanoseconds(now), changes}));
}

void event_feed::on_lame_duck() {
  if (is_watched()) waiting_.add_always(plane::encode(plane::lame_duck_began{}));
}

void event_feed::on_lost(std::uint64_t events) {
  if (is_watched()) lost_ += events;
}

}  // namespace wirebird::agent
