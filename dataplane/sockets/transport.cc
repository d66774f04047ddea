#include "dataplane/sockets/transport.hh"

#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/socket_address.hh"

#include <algorithm>
#include <cerrno>
#include <limits>

#include <unistd.h>

namespace wirebird::sockets {

namespace {
constexpr std::uint32_t no_slot = std::numeric_limits<std::uint32_t>::max();
/// Edge-triggered, so this is all that epoll is ever told about a connection: what was reported and
/// not yet used up is remembered in the connection, and pausing costs nothing.
constexpr std::uint32_t connection_events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
}  // namespace

transport::transport(const options& wanted, arena& memory, timer_wheel& timers,
                     stream::scheduler& tasks)
    : limits_(wanted), host_(*this, memory, timers, tasks), first_free_(no_slot) {
  limits_.connections_max =
      std::min<std::size_t>(wanted.connections_max, no_slot - wanted.reserved);
  places_.reserve(limits_.connections_max + limits_.reserved);
}

transport::~transport() = default;

listen_result transport::listen(const endpoint& local, stream::acceptor& user, precedence which) {
  const open_result opened = open_listener(local, limits_.buffers);
  if (opened.error != 0) return {0, opened.error};
  return {opened.port, adopt_listener(opened.descriptor, user, which)};
}

// Tokens: generation 0 belongs to the doorbell (slot 0) and the listeners (from slot 1).
int transport::adopt_listener(int descriptor, stream::acceptor& user, precedence which) {
  return add_listener(listener::kind::listening_socket, which, descriptor, user);
}

int transport::share(accept_balancer& others, std::size_t self, stream::acceptor& user,
                     precedence which) {
  shared_.push_back({&user, &others, self});
  return add_listener(listener::kind::inbox, which, others.inbox(self), user);
}

int transport::add_listener(listener::kind kind, precedence which, int descriptor,
                            stream::acceptor& user) {
  auto fresh = std::make_unique<listener>(kind, which, descriptor, listeners_.size() + 1, user,
                                          poller_, host_);
  const int error = fresh->start();
  if (error == 0) listeners_.push_back(std::move(fresh));
  return error;
}

void transport::stop_listening() noexcept {
  listeners_.clear();
}

/// Its place stays, so that an event which was collected for it finds nothing.
void transport::stop_listening(const stream::acceptor& user) noexcept {
  for (auto& each : listeners_)
    if (each && !each->is_inbox() && &each->user() == &user) each.reset();
}

void transport::wait(duration longest) noexcept {
  if (!prepare_to_sleep() || std::exchange(woken_, false)) return;
  poller_.collect(longest);
}

void transport::dispatch_events(instant now) {
  host_.pace.on_poll(now);
  host_.release_block();  // its last slices may have been freed since a connection read
  for (std::size_t i = 0; i < collects_per_poll; ++i) {
    // A ring that ended a wait() has done its work; one that is found here must end the next.
    const bool waited = !poller_.events().empty();
    if (!waited) poller_.collect(duration::zero());
    for (const epoll_event& event : poller_.events()) {
      if (event.data.u64 == poller::bell_token)
        woken_ = woken_ || !waited;
      else
        dispatch(event, now);
    }
    const bool was_full = poller_.events().size() == events_per_poll;
    poller_.clear();
    if (!was_full) break;
  }
  if (watcher_ && host_.pace.is_quiet(now)) watcher_->watch();
}

void transport::dispatch(const epoll_event& event, instant now) {
  const auto generation = static_cast<std::uint32_t>(event.data.u64 >> 32);
  const auto slot = static_cast<std::uint32_t>(event.data.u64);
  host_.pace.on_activity(now);
  if (generation == 0) {
    if (slot <= listeners_.size() && listeners_[slot - 1]) host_.tasks.wake(*listeners_[slot - 1]);
    return;
  }
  place& at = places_[slot];
  if (at.generation != generation || !at.occupant) return;
  connection& ready = *at.occupant;
  if (host_.engine_cpu.is_watched(ready.local()) && (event.events & EPOLLIN) != 0)
    host_.engine_cpu.on_input(ready.descriptor(), now);
  if (!ready.process().is_local) return ready.on_ready(event.events);
  // Otherwise each wake-up that the client reads would wake this worker in turn.
  if (ready.process().uses_shared_memory && (event.events & EPOLLOUT) != 0)
    poller_.change(ready.descriptor(), connection_events & ~std::uint32_t{EPOLLOUT},
                   event.data.u64);
  ready.on_local_events(event.events);
}

void transport::accept_from(listener& from, instant now) {
  for (std::size_t i = 0; i < accepts_per_step; ++i) {
    const accepted_socket socket = from.accept(now);
    if (socket.descriptor < 0) return;
    if (!from.is_inbox() && !from.user().allows(socket.remote.address)) {
      from.user().on_disallowed(socket.remote.address);
      close(socket.descriptor);
    } else if (!is_for_another(from, socket)) {
      admit(from.user(), from.connections(), socket, now);
    }
  }
}

bool transport::is_for_another(listener& from, const accepted_socket& socket) noexcept {
  if (from.is_inbox()) return false;
  const auto found = std::ranges::find(shared_, &from.user(), &shared_listener::user);
  if (found == shared_.end()) return false;
  const std::size_t turn = found->others->next(host_.tasks.now());
  if (turn == found->self || !found->others->hand_over(turn, socket.descriptor)) return false;
  host_.counts.accepted_for_workers.add();
  return true;
}

void transport::admit(stream::acceptor& to, precedence which, const accepted_socket& socket,
                      instant now) {
  connection* const fresh = place_connection(which, socket.descriptor, socket.remote);
  if (fresh == nullptr) return;
  if (stream::handler* user = to.on_accepted(*fresh, now); user != nullptr) {
    fresh->set_handler(*user);
    host_.counts.accepted.add();
    ++connections_;
    return;
  }
  host_.counts.refused_by_acceptor.add();
  fresh->reset_socket();
  release(*fresh);
}

stream::connection* transport::adopt_connection(int descriptor, precedence which) {
  connection* const fresh = place_connection(which, descriptor, {});
  if (fresh == nullptr) return nullptr;
  host_.counts.accepted.add();
  ++connections_;
  return fresh;
}

stream::connection* transport::connect(const endpoint& remote, stream::handler& user) {
  const open_result opened = open_connecting(remote, limits_.buffers, limits_.dialled_dscp);
  if (opened.descriptor < 0) {
    host_.counts.connects_refused.add();
    return nullptr;
  }
  connection* const fresh = place_connection(precedence::first, opened.descriptor, remote);
  if (fresh == nullptr) return nullptr;
  fresh->set_handler(user);
  fresh->await_connected(opened.error);
  ++connections_;
  return fresh;
}

connection* transport::place_connection(precedence which, int descriptor, const endpoint& remote) {
  if (!make_room(which, descriptor)) {
    host_.counts.refused_connections_max.add();
    connection refused(host_, which, descriptor, remote, {}, no_slot);
    refused.reset_socket();
    return nullptr;
  }
  socket_address own;
  const bool named = getsockname(descriptor, own.get(), &own.length) == 0;
  const endpoint local = named ? to_endpoint(own) : endpoint{};
  const bool is_loopback = remote.address.is_v4() && remote.address.v4() >> 24 == 127;
  if (is_loopback || local.address == remote.address) stop_pacing(descriptor);
  const std::uint32_t slot = free_slot();
  place& at = places_[slot];
  first_free_ = at.next_free;
  ++in_use_;
  if (which == precedence::first) ++first_in_use_;
  at.occupant = std::make_unique<connection>(host_, which, descriptor, remote, local, slot);
  connection& fresh = *at.occupant;
  // The socket pairs of our own processes have no name.
  if (named && own.storage.ss_family == AF_UNIX && own.length > sizeof(sa_family_t))
    fresh.become_local();
  if (poller_.watch(descriptor, connection_events, token_of(slot)) == 0) return &fresh;
  host_.counts.register_errors.add();
  fresh.reset_socket();
  release(fresh);
  return nullptr;
}

bool transport::make_room(precedence which, int descriptor) noexcept {
  const std::size_t reserved = which == precedence::second ? limits_.reserved : 0;
  const bool has_place = in_use_ < limits_.connections_max + reserved;
  const bool has_descriptor = descriptor < limits_.descriptors_max[static_cast<std::size_t>(which)];
  if (has_place && has_descriptor) return true;
  if (lingering_.empty()) return false;
  host_.counts.closing_connections_dropped.add();
  release(lingering_.front());
  // What has become free is a lower number, for the next one.
  return has_descriptor;
}

std::uint32_t transport::free_slot() {
  if (first_free_ != no_slot) return first_free_;
  const auto slot = static_cast<std::uint32_t>(places_.size());
  places_.emplace_back().next_free = no_slot;
  places_.back().generation = 1;
  return slot;
}

std::uint64_t transport::token_of(std::uint32_t slot) const noexcept {
  return std::uint64_t{places_[slot].generation} << 32 | slot;
}

void transport::end(connection& ended, instant now) {
  --connections_;
  if (ended.report_end(now))
    lingering_.push_back(ended);
  else
    release(ended);
}

void transport::release(connection& gone) noexcept {
  const std::uint32_t slot = gone.slot();
  place& at = places_[slot];
  if (!gone.is_background()) --first_in_use_;
  at.occupant.reset();
  if (++at.generation == 0) at.generation = 1;
  at.next_free = first_free_;
  first_free_ = slot;
  --in_use_;
  for (auto& each : listeners_)
    if (each && each->is_resting()) each->wake_up();
}

}  // namespace wirebird::sockets
