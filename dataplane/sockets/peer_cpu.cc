#include "dataplane/sockets/peer_cpu.hh"

#include "dataplane/sockets/socket_address.hh"

#include <sched.h>
#include <sys/socket.h>

namespace wirebird::sockets {

void peer_cpu::watch(int listener) noexcept {
  socket_address own;
  if (getsockname(listener, own.get(), &own.length) == 0) port_ = to_endpoint(own).port;
}

void peer_cpu::on_input(int descriptor, instant now) noexcept {
  if (now < next_query_) return;
  next_query_ = now + query_interval;
  int cpu = -1;
  socklen_t size = sizeof cpu;
  const bool is_known =
      getsockopt(descriptor, SOL_SOCKET, SO_INCOMING_CPU, &cpu, &size) == 0 && cpu >= 0;
  cpu_ = is_known ? std::optional(cpu) : std::nullopt;
}

bool peer_cpu::needs_this_cpu(instant now) const noexcept {
  return now < works_until_ && cpu_ == sched_getcpu();
}

}  // namespace wirebird::sockets
