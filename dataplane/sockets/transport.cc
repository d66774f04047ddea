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

transport::transport(const options& wanted, arena& memory, timer_wheel& timers)
    : limits_(wanted), host_(memory, timers), first_free_(no_slot) {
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
                                          poller_, host_.timers, host_.counts, host_.rests);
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

void transport::poll(instant now, stream::work_budget& budget) {
  host_.polled_at = now;
  host_.wakes = 0;
  if (host_.pace.is_due(now, !host_.rings.empty()) || !poller_.events().empty())
    dispatch_events(now);
  if (!host_.rings.empty()) host_.rings.poll(now);
  waiting_line& backlog = host_.line_of(line_kind::backlogged);
  waiting_line& draining = host_.line_of(line_kind::draining);
  const auto has_backlog = [&] { return !backlog.due.empty() || !draining.due.empty(); };
  const instant began = has_backlog() ? budget.read_clock() : never;
  for (const line_kind kind : {line_kind::closing, line_kind::opening, line_kind::established})
    if (waiting_line& line = host_.line_of(kind); !line.due.empty()) take_turns(line, now, budget);
  if (has_backlog()) {
    const instant start = budget.read_clock();
    const duration time = budget.grant_backlog(start - std::min(began, start));
    if (time > duration::zero()) {
      take_turns(backlog, now, budget, start + time);
      if (!draining.due.empty()) take_turns(draining, now, budget, budget.read_clock() + time);
    }
    if (has_backlog()) budget.on_input_left();
  }
  if (waiting_line& second = host_.line_of(line_kind::second); !second.due.empty())
    take_turns(second, now, budget, budget.read_clock() + budget.slice());
  host_.block.release();
}

void transport::dispatch_events(instant now) {
  host_.pace.on_poll(now);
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
    if (!was_full) return;
  }
}

void transport::dispatch(const epoll_event& event, instant now) {
  const auto generation = static_cast<std::uint32_t>(event.data.u64 >> 32);
  const auto slot = static_cast<std::uint32_t>(event.data.u64);
  host_.pace.on_activity(now);
  if (generation == 0) {
    if (slot <= listeners_.size() && listeners_[slot - 1]) accept_from(*listeners_[slot - 1], now);
    return;
  }
  place& at = places_[slot];
  if (at.generation != generation || !at.occupant) return;
  connection& ready = *at.occupant;
  if (!ready.process().is_local) return ready.on_ready(event.events);
  // Otherwise each wake-up that the client reads would wake this worker in turn.
  if (ready.process().uses_shared_memory && (event.events & EPOLLOUT) != 0)
    poller_.change(ready.descriptor(), connection_events & ~std::uint32_t{EPOLLOUT},
                   event.data.u64);
  ready.on_local_events(event.events);
}

void transport::accept_from(listener& from, instant now) {
  const std::size_t most =
      (from.connections() == precedence::first ? first_bounds : second_bounds).accepts;
  for (std::size_t i = 0; i < most; ++i) {
    const accepted_socket socket = from.accept(now);
    if (socket.descriptor < 0) return;
    if (!is_for_another(from, socket)) admit(from.user(), from.connections(), socket, now);
  }
}

bool transport::is_for_another(listener& from, const accepted_socket& socket) noexcept {
  if (from.is_inbox()) return false;
  const auto found = std::ranges::find(shared_, &from.user(), &shared_listener::user);
  if (found == shared_.end()) return false;
  const std::size_t turn = found->others->next();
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
  host_.pace.expect_messages();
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

void transport::take_turns(waiting_line& line, instant now, stream::work_budget& budget,
                           instant deadline) {
  intrusive_list<connection, due_tag> turn;
  turn.splice_back(line.due);
  std::size_t moved_bytes = 0;
  const std::size_t memory_max = host_.memory.used_bytes() + line.bounds.memory;
  for (std::size_t i = 0; i < line.bounds.turns && moved_bytes < line.bounds.bytes &&
                          host_.memory.used_bytes() < memory_max;
       ++i) {
    // Those with more to do have another turn: what they bring together leaves together.
    if (turn.empty()) turn.splice_back(line.due);
    if (turn.empty()) return;
    if (i > 0 && deadline != never && budget.read_clock() >= deadline) break;
    connection& next = turn.pop_front();
    const connection::outcome outcome = next.take_turn(now, budget, moved_bytes);
    if (outcome == connection::outcome::stays) continue;
    moved_bytes += line.bounds.end_cost_bytes;
    if (outcome == connection::outcome::ended)
      end(next, now);
    else
      release(next);
  }
  // Connections that had no turn stay in front of those that have just had theirs.
  turn.splice_back(line.due);
  line.due.splice_back(turn);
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
  at.occupant.reset();
  if (++at.generation == 0) at.generation = 1;
  at.next_free = first_free_;
  first_free_ = slot;
  --in_use_;
  for (auto& each : listeners_)
    if (each && each->is_resting()) each->wake_up();
}

}  // namespace wirebird::sockets
