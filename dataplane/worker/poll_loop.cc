#include "dataplane/worker/poll_loop.hh"

#include "dataplane/broker/types/link_census.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace wirebird::worker {

namespace {

/// A burst is finished before the next one if it has input of so many quiet connections. Other
/// bursts only pass TCP, because busy connections gain more from long reads than from a warm cache.
constexpr std::size_t quiet_inputs_min = 4;
/// A lone message, and perhaps an ACK. A worker that finds no more has time for a second doorbell.
constexpr std::uint64_t lone_frames_max = 2;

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
[[gnu::always_inline]] inline bool send(port_path& port, stream::scheduler& tasks) {
  if (!port.link.has_queued()) return true;
  if (!port.limit || port.limit->exempts(port.link.queued().wire_bytes())) return port.link.flush();
  return send_within(*port.limit, port, tasks);
}

/// The output of a lone message waits neither for the rest of the iteration nor for its sender's
/// ACK.
[[gnu::noinline]] void send_if_lone(worker& self, std::uint64_t received_frames) {
  if (received_frames > lone_frames_max || !self.port->link.has_queued()) return;
  self.broker.commit();
  send(*self.port, self.tasks);
}

/// Runs the sessions that a burst has woken, and sends their output, while all are in the cache.
[[gnu::noinline]] void finish_burst(worker& self, instant now) {
  self.tasks.run_between_bursts();
  self.broker.commit();
  self.port->tcp.flush(now);
  send(*self.port, self.tasks);
}

/// Passes received frames through Ethernet, IP and TCP. It continues while bursts are full: one
/// iteration may send a thousand segments, whose ACKs arrive together. `has_more`: the last result
/// of burst_queue::fill(). returns: their bytes.
[[gnu::noinline]] std::size_t take_bursts(worker& self, std::size_t bytes_max, bool& has_more,
                                          instant now) {
  port_path& port = *self.port;
  stream::scheduler& tasks = self.tasks;
  const counter& sent = port.tcp.counts().segments_out;
  std::size_t bytes = 0;
  bool has_finished = false;
  bool is_late = false;
  for (std::size_t i = 0; i < burst_queue::bursts_max && !port.received.empty(); ++i) {
    burst_queue::burst& next = port.received.pop();
    bytes += next.bytes;
    port.frames_in.add(next.count);
    const std::uint64_t sent_before = sent.value();
    const std::size_t quiet_inputs = port.tcp.on_burst(next.frames(), port.link, now);
    if (next.count > 1) self.broker.prefetch_deliveries();
    if (!next.is_full() && port.received.empty()) break;
    // SYN-ACKs and resets belong to no task, so their time has to be limited here.
    if (sent.value() != sent_before && !tasks.has_time()) break;
    if (quiet_inputs >= quiet_inputs_min && !is_late && !port.received.empty()) {
      finish_burst(self, now);
      has_finished = true;
      is_late = !tasks.has_time();
    }
    // An ACK for this iteration's output has to wait for a new `now`, or its round trip would be 0.
    if (has_more || !has_finished)
      has_more = port.received.fill(port.queue, bytes_max - std::min(bytes, bytes_max));
    // The rest waits for the next iteration, unless the ring needs the room.
    if (is_late && !has_more) break;
  }
  if (has_finished) tasks.end_bursts();
  return bytes;
}

std::size_t receive(worker& self, instant now) {
  port_path& port = *self.port;
  // The receive ring is a FIFO. For a quiet client to overtake a backlog, the backlog has to move
  // on to its connections, where their windows limit it. Long reads also coalesce more segments.
  const std::size_t bytes_max = receive_bytes_max / (port.tcp.has_much_input() ? 4 : 1);
  bool has_more = port.received.fill(port.queue, bytes_max);
  const std::size_t bytes = port.received.empty() ? 0 : take_bursts(self, bytes_max, has_more, now);
  if (!has_more && bytes < bytes_max && port.received.empty() &&
      !self.tasks.has(stream::work_class::input))
    port.tcp.on_input_drained(now);
  return bytes;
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
  std::uint64_t frames_before = 0;
  if (self.port) {
    frames_before = self.port->frames_in.value();
    received_bytes = receive(self, now);
    busy = received_bytes > 0 || self.port->queue.has_moved() || busy;
  }
  if (self.sockets) self.sockets->poll(now);
  // Input that has arrived goes before the timeouts that it prevents.
  tasks.run_interactive();
  if (received_bytes > 0 && received_bytes <= stream::policy::small_batch_bytes)
    send_if_lone(self, self.port->frames_in.value() - frames_before);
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
