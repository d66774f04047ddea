#include "dataplane/worker/orders.hh"

#include "dataplane/worker/worker.hh"

namespace wirebird::worker {

void orders::publish(const lame_duck::worker_progress& progress) noexcept {
  clients_left_.store(progress.clients, std::memory_order_relaxed);
  standby_members_.store(progress.standby_members, std::memory_order_relaxed);
  links_left_.store(progress.links, std::memory_order_relaxed);
  timeouts_.store(progress.timeouts, std::memory_order_relaxed);
  has_left_.store(progress.is_finished, std::memory_order_release);
}

void orders::obey(worker& self, instant now) {
  if (reviewing_ && !self.broker.is_reviewing() && !self.tls.is_reviewing()) {
    reviewing_ = false;
    done_.fetch_add(1, std::memory_order_release);
  }
  for (order next; !reviewing_ && waiting_.pop(next);) {
    if (next.next != nullptr) {
      self.broker.apply(next.next->rules, next.next->identity, next.tells_clients, now);
      self.engine.on_snapshot(now);
      self.tls.use(next.next->tls, next.next->rules.heap_bytes_max);
      self.tls.use(next.next->remote_tls);
      self.sources.use(next.next->sources.get());
      if (next.next->successors != nullptr) self.broker.review(*next.next->successors);
      reviewing_ = self.broker.is_reviewing() || self.tls.is_reviewing();
    }
    if (next.announces && self.port) self.port->link.announce(now);
    if (next.engine_listener >= 0 && self.number == 0) {
      self.sockets->engine_cpu().watch(next.engine_listener);
      // After a failure the engine logs that it cannot connect.
      static_cast<void>(self.sockets->adopt_listener(next.engine_listener,
                                                     self.listeners.of(listener_kind::engine)));
    }
    if (next.keeper_socket >= 0 && self.number == 0)
      if (auto* const keeper =
              self.sockets->adopt_connection(next.keeper_socket, sockets::precedence::first))
        self.engine.attach_keeper(*keeper, now);
    if (next.leaves) {
      leaving_ = true;
      for (const listener_kind kind : {listener_kind::client, listener_kind::websocket,
                                       listener_kind::mqtt, listener_kind::leaf}) {
        if (self.sockets) self.sockets->stop_listening(self.listeners.of(kind));
        if (self.port) self.port->tcp.stop_listening(self.listeners.port(kind));
      }
      if (self.sockets) self.sockets->stop_listening(self.local_clients);
      self.lame_duck.begin(next.grace, next.length, now);
      publish(self.lame_duck.progress());
    }
    if (!reviewing_) done_.fetch_add(1, std::memory_order_release);
  }
  if (leaving_) publish(self.lame_duck.progress());
}

}  // namespace wirebird::worker
