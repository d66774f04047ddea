#include "dataplane/worker/orders.hh"

#include "dataplane/worker/worker.hh"

namespace wirebird::worker {

void orders::obey(worker& self, instant now) {
  if (reviewing_ && !self.broker.is_reviewing()) {
    reviewing_ = false;
    done_.fetch_add(1, std::memory_order_release);
  }
  for (order next; !reviewing_ && waiting_.pop(next);) {
    if (next.next != nullptr) {
      self.broker.apply(next.next->rules, next.next->identity, next.tells_clients, now);
      self.tls.use(next.next->tls, next.next->rules.heap_bytes_max);
      self.tls.use(next.next->remote_tls);
    }
    if (next.next != nullptr && next.next->successors != nullptr) {
      self.broker.review(*next.next->successors);
      reviewing_ = true;
    }
    if (next.announces && self.port) self.port->link.announce(now);
    if (next.engine_listener >= 0 && self.number == 0) {
      self.sockets->pace().set_interval_max(duration::zero());
      // After a failure the engine logs that it cannot connect.
      static_cast<void>(self.sockets->adopt_listener(next.engine_listener,
                                                     self.listeners.of(listener_kind::engine)));
    }
    if (next.leaves) {
      leaving_ = true;
      for (const listener_kind kind :
           {listener_kind::client, listener_kind::websocket, listener_kind::mqtt}) {
        if (self.sockets) self.sockets->stop_listening(self.listeners.of(kind));
        if (self.port) self.port->tcp.stop_listening(self.listeners.port(kind));
      }
      if (self.sockets) self.sockets->stop_listening(self.local_clients);
      self.broker.leave(next.grace, next.length, now);
      clients_left_.store(self.broker.open_sessions(), std::memory_order_relaxed);
    }
    if (!reviewing_) done_.fetch_add(1, std::memory_order_release);
  }
  if (leaving_) clients_left_.store(self.broker.open_sessions(), std::memory_order_relaxed);
}

}  // namespace wirebird::worker
