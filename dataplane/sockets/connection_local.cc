// What differs for a client of the Unix socket.
#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/rings/ring_channel.hh"

#include <string>
#include <utility>

#include <sys/socket.h>

namespace wirebird::sockets {

void connection::become_local() noexcept {
  ucred peer{};
  socklen_t size = sizeof peer;
  getsockopt(descriptor_, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  process_ = {.is_local = true, .pid = static_cast<std::uint32_t>(peer.pid)};
}

// A Unix socket reports an orderly close as EPOLLHUP, which for TCP means a reset. What the client
// has written before must still be read, even if the session is paused now.
void connection::on_local_events(std::uint32_t events) noexcept {
  on_ready(rings_ ? rings_->on_socket_events(events) : events & ~std::uint32_t{EPOLLHUP});
}

[[gnu::noinline]] void connection::switch_to_rings(std::string_view request, instant now) {
  send(now);
  if (failure_ || ready_.has_end()) return lose(stream::end_reason::peer_closed);
  auto opened = ring_channel::open(request, *this, shared_, descriptor_);
  if (opened) {
    rings_ = std::move(*opened);
    process_.uses_shared_memory = true;
    shared_.counts.shm_opened.add();
    return;
  }
  shared_.counts.shm_refused.add();
  const std::string line = "-ERR '" + opened.error() + "'\r\n";
  ::send(descriptor_, line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  lose(stream::end_reason::aborted_by_us);
}

}  // namespace wirebird::sockets
