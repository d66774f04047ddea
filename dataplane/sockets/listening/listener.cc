#include "dataplane/sockets/listening/listener.hh"

#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/listening/accept_balancer.hh"
#include "dataplane/sockets/socket_address.hh"
#include "dataplane/sockets/transport.hh"

#include <cerrno>
#include <string_view>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

namespace wirebird::sockets {

namespace {

[[nodiscard]] bool set_option(int descriptor, int level, int name, int value) noexcept {
  return setsockopt(descriptor, level, name, &value, sizeof value) == 0;
}

[[nodiscard]] bool set_tcp_options(int descriptor, const kernel_buffers& buffers) noexcept {
  return set_option(descriptor, IPPROTO_TCP, TCP_NODELAY, 1) &&
         set_option(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, buffers.unsent) &&
         (buffers.received == 0 || set_option(descriptor, SOL_SOCKET, SO_RCVBUF, buffers.received));
}

/// SO_REUSEADDR on Linux lets a port be bound that only connections in TIME_WAIT and the like still
/// use, but never two listeners. Accepted sockets inherit the options of TCP.
[[nodiscard]] bool prepare(int descriptor, const socket_address& at,
                           const kernel_buffers& buffers) noexcept {
  if (!set_option(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)) return false;
  if (!set_tcp_options(descriptor, buffers)) return false;
  if (at.storage.ss_family == AF_INET6 && !set_option(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, 0))
    return false;
  return bind(descriptor, at.get(), at.length) == 0;
}

}  // namespace

open_result bind_listener(const endpoint& local, const kernel_buffers& buffers) noexcept {
  const socket_address at = to_socket_address(local);
  const int descriptor =
      socket(at.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) {
    if (errno == EAFNOSUPPORT && local.address == ip_address{})
      return bind_listener({ip_address::from_v4(0), local.port}, buffers);
    return {-1, 0, errno};
  }
  socket_address bound;
  if (!prepare(descriptor, at, buffers) ||
      getsockname(descriptor, bound.get(), &bound.length) != 0) {
    const int error = errno;
    close(descriptor);
    return {-1, 0, error};
  }
  return {descriptor, to_endpoint(bound).port, 0};
}

int start_listening(int descriptor) noexcept {
  return listen(descriptor, listen_backlog) == 0 ? 0 : errno;
}

open_result open_listener(const endpoint& local, const kernel_buffers& buffers) noexcept {
  const open_result bound = bind_listener(local, buffers);
  const int error = bound.error != 0 ? bound.error : start_listening(bound.descriptor);
  if (error == 0) return bound;
  if (bound.descriptor >= 0) close(bound.descriptor);
  return {-1, 0, error};
}

open_result open_connecting(const endpoint& remote, const kernel_buffers& buffers,
                            std::uint8_t dscp) noexcept {
  const socket_address to = to_socket_address(remote);
  const int descriptor =
      socket(to.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return {-1, 0, errno};
  set_dscp(descriptor, dscp);
  const bool begun = set_tcp_options(descriptor, buffers) &&
                     (connect(descriptor, to.get(), to.length) == 0 || errno == EINPROGRESS);
  return {descriptor, 0, begun ? 0 : errno};
}

// An IPv6 socket uses the first option for IPv4 peers, and an IPv4 socket refuses the second.
void set_dscp(int descriptor, std::uint8_t dscp) noexcept {
  if (dscp == 0) return;
  static_cast<void>(set_option(descriptor, IPPROTO_IP, IP_TOS, dscp << 2));
  static_cast<void>(set_option(descriptor, IPPROTO_IPV6, IPV6_TCLASS, dscp << 2));
}

void stop_pacing(int descriptor) noexcept {
  constexpr std::string_view without_pacing = "reno";  // every kernel has it
  setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, without_pacing.data(),
             static_cast<socklen_t>(without_pacing.size()));
}

listener::listener(kind what, precedence which, int descriptor, std::uint64_t token,
                   stream::acceptor& user, poller& events, transport_state& shared) noexcept
    : kind_(what),
      precedence_(which),
      descriptor_(descriptor),
      token_(token),
      user_(user),
      events_(events),
      shared_(shared) {}

listener::~listener() {
  events_.forget(descriptor_);  // the socket may stay open under another worker's descriptor
  if (!is_inbox()) close(descriptor_);
}

// Level-triggered, so that connections left over after a bounded accept are reported again.
int listener::start() noexcept {
  return events_.watch(descriptor_, EPOLLIN | EPOLLEXCLUSIVE, token_);
}

// Watching again takes kernel memory: what fails now is tried again when the timer fires.
void listener::wake_up() noexcept {
  if (start() == 0) disarm();
}

void listener::step(instant now) {
  shared_.owner.accept_from(*this, now);
}

void listener::on_timer(instant now) {
  if (start() != 0) shared_.timers.arm(*this, now + accept_rest_time);
}

accepted_socket listener::take_handed_over() noexcept {
  const int descriptor = take_from(descriptor_);
  if (descriptor < 0) return {};
  socket_address from;
  // After a reset only SO_PEERNAME gives the address, and that option needs the exact length.
  const bool named =
      getpeername(descriptor, from.get(), &from.length) == 0 ||
      (getsockname(descriptor, from.get(), &from.length) == 0 &&
       getsockopt(descriptor, SOL_SOCKET, SO_PEERNAME, from.get(), &from.length) == 0);
  return {descriptor, named ? to_endpoint(from) : endpoint{}};
}

accepted_socket listener::accept(instant now) noexcept {
  if (is_inbox()) return take_handed_over();
  for (std::size_t attempts = 0; attempts < accept_attempts_max; ++attempts) {
    socket_address from;
    const int descriptor =
        accept4(descriptor_, from.get(), &from.length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (descriptor >= 0) return {descriptor, to_endpoint(from)};
    switch (errno) {
      case EAGAIN:
      case EINTR: return {};
      case ECONNABORTED:  // accept(2): errors of the new connection come out here too
      case EPERM:
      case EPROTO:
      case ENOPROTOOPT:
      case ETIMEDOUT:
      case ENETDOWN:
      case ENETUNREACH:
      case EHOSTDOWN:
      case EHOSTUNREACH:
      case ENONET:
      case EOPNOTSUPP: shared_.counts.accept_errors.add(); continue;
      default: break;
    }
    shared_.rests.note(errno, now);
    events_.forget(descriptor_);
    shared_.timers.arm(*this, now + accept_rest_time);
    return {};
  }
  return {};
}

}  // namespace wirebird::sockets
