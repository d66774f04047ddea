#include "dataplane/worker/worker.hh"

#include "dataplane/mqtt/mqtt.hh"
#include "dataplane/worker/limits.hh"

#include <cerrno>

namespace wirebird::worker {

static_assert(workers_max == crossing::mesh::workers_max);

port_path::port_path(const net::link_options& link_options, const tcp::options& tcp_options,
                     packet_queue& queue_, arena& memory, timer_wheel& timers, random& choices,
                     const siphash_key& secret, stream::scheduler& tasks)
    : queue(queue_),
      link(link_options, queue, timers, choices),
      tcp(tcp_options, queue.frames(), memory, link, timers, secret, choices, queue.capabilities(),
          tasks) {
  link.report_path_errors_to(tcp);
}

void rest_events::on_accepting_rests(int error) noexcept {
  const bool lacks_files = error == EMFILE || error == ENFILE;
  events.on_notice(lacks_files ? "No new connections for the moment: too many open files"
                               : "No new connections for the moment: the kernel has no memory");
}

void rest_events::on_accepting_again() noexcept {
  events.on_notice("New connections are accepted again");
}

worker::worker(const worker_options& options, const broker::options& rules,
               const protocol::server_info& identity, broker::id_source& ids,
               broker::event_sink& events)
    : mesh(options.mesh),
      number(options.number),
      node(options.node),
      tasks(options.clock != nullptr ? *options.clock : real_clock),
      memory(options.arena_bytes),
      timers(options.start),
      port_timers(options.start),
      choices(options.seed),
      secret(options.secret),
      broker(rules, identity, memory, timers, tasks, choices, secret, ids, events,
             mesh != nullptr ? mesh->peers_of(number) : crossing::peer_workers{}),
      lame_duck(broker.for_lame_duck(), timers, tasks, choices, ids, mesh),
      refusals(events),
      rests(events),
      tls(memory, timers, tasks, events),
      proxies(options.proxies, memory, timers, refusals) {
  listeners.open(listener_kind::unix_socket, local_clients);
  listeners.open(listener_kind::client, broker);
  listeners.open(listener_kind::websocket, broker);
  listeners.open(listener_kind::mqtt, broker.mqtt_clients(mqtt::make_service));
  tls.put_in_front(listeners, listener_kind::client);
  for (std::size_t i = 0; i < protocol::link_kinds; ++i) {
    const auto kind = static_cast<protocol::link_kind>(i);
    listeners.open(listener_of(kind), broker.link_acceptor(kind));
    tls.put_in_front(listeners, listener_of(kind));
  }
  proxies.put_in_front(listeners, listener_kind::client);
}

}  // namespace wirebird::worker
