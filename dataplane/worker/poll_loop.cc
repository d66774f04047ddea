#include "dataplane/worker/poll_loop.hh"

#include "dataplane/broker/link_census.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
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
std::size_t receive(port_path& port, stream::scheduler& tasks, instant now) {
  // The receive ring is a FIFO. For a quiet client to overtake a backlog, the backlog has to move
  // on to its connections, where their windows limit it. Long reads also coalesce more segments.
  const std::size_t bytes_max = receive_bytes_max / (port.tcp.has_much_input() ? 4 : 1);
  std::size_t frames = 0;
  std::size_t bytes = 0;
  const counter& sent = port.tcp.counts().segments_out;
  const std::uint64_t sent_before = sent.value();
  bool has_more = true;
  while (has_more && frames < receive_frames_max && bytes < bytes_max) {
    const std::size_t count = port.queue.receive(port.burst);
    has_more = count > burst_frames - burst_slack;
    for (frame& received : std::span(port.burst).first(count)) {
      bytes += received.size() + received.attached_bytes();
      std::optional<datagram> segment = port.link.input(frame(std::move(received)), now);
      if (segment) port.tcp.on_datagram(std::move(*segment), now);
    }
    frames += count;
    // SYN-ACKs and resets belong to no task, so their time has to be limited here.
    if (sent.value() != sent_before && !tasks.has_time()) break;
  }
  port.frames_in.add(frames);
  if (!has_more && bytes < bytes_max && !tasks.has(stream::work_class::input))
    port.tcp.on_input_drained(now);
  return bytes;
}

[[gnu::noinline]] bool send_within(net::send_limit& limit, port_path& port,
                                   stream::scheduler& tasks) {
  net::transmit_queue& queued = port.link.queued();
  const std::size_t before = queued.wire_bytes();
  const net::send_limit::allowance allowed =
      limit.allow(tasks.exact_time(), tasks.has_quiet_clients(), port.queue.unsent_bytes());
  queued.set_bytes_max(allowed.queue_bytes);
  port.tcp.limit_large_segments(allowed.segment_bytes);
  const bool has_sent = port.link.flush(allowed.ring_bytes);
  limit.on_sent(before - queued.wire_bytes(), queued.is_held());
  return has_sent;
}

/// returns: as net::link::flush().
bool send(port_path& port, stream::scheduler& tasks) {
  if (!port.link.has_queued()) return true;
  if (!port.limit || port.limit->exempts(port.link.queued().wire_bytes())) return port.link.flush();
  return send_within(*port.limit, port, tasks);
}

}  // namespace

bool iterate(worker& self, instant now) {
  stream::scheduler& tasks = self.tasks;
  tasks.begin(now);
  // Other workers' records come first, so that they take effect before the operations of our own
  // clients.
  bool busy = self.broker.receive(now);
  if (busy) tasks.after_lanes();
  std::size_t received_bytes = 0;
  if (self.port) {
    received_bytes = receive(*self.port, tasks, now);
    busy = received_bytes > 0 || self.port->queue.has_moved() || busy;
  }
  if (self.sockets) self.sockets->poll(now);
  // Input that has arrived goes before the timeouts that it prevents.
  tasks.run_interactive();
  if (self.http) self.http->poll(now);
  if (self.status) self.status->run_commands(self, now);
  self.timers.advance(now, stream::policy::timers_max);
  if (self.port) self.port_timers.advance(now, port_timers_max);
  self.broker.poll(now);
  self.engine.poll(now);
  tasks.run([&] {
    self.broker.commit();
    if (self.sockets) self.sockets->submit_sends();
    if (!self.port) return;
    if (received_bytes >= early_ack_bytes_min && !tasks.has(stream::work_class::input))
      self.port->tcp.flush(now);
    send(*self.port, tasks);
  });
  self.broker.commit();
  self.listeners.flush();
  if (self.sockets) self.sockets->submit_sends();
  if (self.port) {
    self.port->tcp.flush(now);
    // Frames that wait because the link is full or down are not work.
    if (send(*self.port, tasks))
      busy = busy || self.port->tcp.owes_segments() || self.port->link.has_queued();
  }
  return busy || tasks.has_run() || self.broker.has_work();
}

void measure_iteration(worker& self, instant begin, instant end) {
  broker::broker& broker = self.broker;
  self.load.on_busy(begin, end, broker.flushed());
  if (!self.reporter.is_active()) return;
  const broker::link_census& links = broker.connected_links();
  // The engine may have a connection for each account, but they cannot be spread.
  const bool has_engine = links.engine > 0;
  self.reporter.report_links({links.routes_and_gateways + (has_engine ? 1 : 0), links.leaves});
  if (!self.reporter.is_due(end)) [[likely]]
    return;
  if (const auto warning = self.reporter.report(
          {broker.counts(), self.load.busy(), broker.sessions(), has_engine}, end))
    self.rests.events.on_notice(*warning);
}

instant next_deadline(const worker& self) noexcept {
  return std::min(self.timers.next_deadline(), self.port_timers.next_deadline());
}

}  // namespace wirebird::worker
