#include "dataplane/worker/poll_loop.hh"

#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

namespace wirebird::worker {

namespace {

/// A port that has coalesced frames may leave the last places of a full burst empty.
constexpr std::size_t burst_slack = 8;

/// Passes received frames through Ethernet, IP and TCP; no session is called yet. It continues
/// while bursts are full: one iteration may send a thousand segments, whose ACKs arrive together.
/// returns: their bytes.
std::size_t receive(port_path& port, std::size_t bytes_max, instant now) {
  std::array<frame, burst_frames> burst;
  std::size_t frames = 0;
  std::size_t bytes = 0;
  const counter& sent = port.tcp.counts().segments_out;
  const std::uint64_t sent_before = sent.value();
  for (std::size_t count = burst_frames;
       count > burst_frames - burst_slack && frames < receive_frames_max && bytes < bytes_max;) {
    count = port.queue.receive(burst);
    for (frame& received : std::span(burst).first(count)) {
      bytes += received.size() + received.attached_bytes();
      std::optional<datagram> segment = port.link.input(std::move(received), now);
      if (segment) port.tcp.on_datagram(std::move(*segment), now);
    }
    frames += count;
    // SYN-ACKs and resets wait in no queue of TCP, so their number has to be limited here.
    if (sent.value() - sent_before >= port.tcp.crowd_sends()) break;
  }
  port.frames_in.add(frames);
  return bytes;
}

/// Counts the work of the kernel transport; a change means that there was work.
std::uint64_t activity(const sockets::transport& sockets) noexcept {
  const auto& counts = sockets.counts();
  return counts.receives.value() + counts.shm_reads.value() + counts.accepted.value();
}

/// The receive ring is a FIFO. For a sparse client to overtake a backlog, the backlog has to move
/// on to its connections, where their windows limit it.
std::size_t receive_limit(const stream::work_budget& budget) noexcept {
  return budget.has_sparse_clients() ? 4 * receive_bytes_max : receive_bytes_max;
}

/// returns: whether other workers or helpers had sent something.
bool receive_from_threads(worker& self, instant now) {
  // Lanes that bring this many messages in one iteration are backlogged.
  constexpr std::uint64_t bulk_messages_min = 16;
  if (self.mesh == nullptr) return self.broker.receive(now);
  const counter& messages = self.broker.counts().worker_messages_received;
  const std::uint64_t before = messages.value();
  const bool has_received = self.broker.receive(now);
  if (messages.value() - before >= bulk_messages_min) self.budget.on_bulk_input();
  return has_received;
}

}  // namespace

bool iterate(worker& self, instant now) {
  self.budget.begin_iteration(now);
  // Other workers' records come first, so that they take effect before the operations of our own
  // clients.
  bool busy = receive_from_threads(self, now);
  if (self.port) {
    const std::size_t received_bytes = receive(*self.port, receive_limit(self.budget), now);
    busy = received_bytes > 0 || self.port->queue.has_moved() || busy;
    self.port->tcp.deliver(now, self.budget);
    if (received_bytes >= early_ack_bytes_min) self.port->tcp.flush(now, self.budget);
  }
  if (self.sockets && self.sockets->needs_poll(now)) {
    const std::uint64_t before = activity(*self.sockets);
    self.sockets->poll(now, self.budget);
    busy = busy || activity(*self.sockets) != before || self.sockets->has_work();
  }
  if (self.http) self.http->poll(now);
  if (self.status) self.status->run_commands(self, now);
  self.timers.advance(now, timers_max);
  if (self.port) self.port_timers.advance(now, port_timers_max);
  self.broker.flush(now, self.budget);
  self.listeners.flush();
  if (self.http) {
    self.http->flush(now);
    busy = busy || self.http->has_work();
  }
  if (self.port) {
    self.port->tcp.flush(now, self.budget);
    // Frames that wait because the port has no link are not work.
    if (self.port->link.flush())
      busy = busy || self.port->tcp.has_work() || self.port->link.has_queued();
    else
      busy = busy || self.port->tcp.has_deliveries();
  }
  return busy || self.broker.has_work();
}

instant next_deadline(const worker& self) noexcept {
  return std::min(self.timers.next_deadline(), self.port_timers.next_deadline());
}

}  // namespace wirebird::worker
