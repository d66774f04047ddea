#include "control/server/control_link/control_listener.hh"

#include "dataplane/base/owned_descriptor.hh"

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

/// Only one control is served; the next one waits in the backlog.
constexpr int links_waiting_max = 4;

bool may_come_in(int descriptor) noexcept {
  ucred peer{};
  socklen_t size = sizeof peer;
  return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
         (peer.uid == 0 || peer.uid == geteuid());
}

}  // namespace

std::string control_listener::open(const std::string& path) {
  const std::string why_not = listener_.open(path, SOCK_SEQPACKET, links_waiting_max);
  return why_not.empty() ? "" : "control_link: " + why_not;
}

int control_listener::accept() noexcept {
  if (listener_.descriptor() < 0) return -1;
  owned_descriptor made(
      accept4(listener_.descriptor(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!made || may_come_in(made.get())) return made.release();
  return -1;
}

}  // namespace wirebird::agent
