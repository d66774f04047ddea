#pragma once

#include "control/server/network/nic_news.hh"
#include "dataplane/port/port.hh"
#include "dataplane/steering/steered_queue.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/worker/worker.hh"

#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// A port and what its workers share. The only worker of a server uses the port's queue directly.
struct shared_port {
  shared_port(std::unique_ptr<port::port> opened, const steering::toeplitz::key& key,
              const std::vector<ip_address>& ours, std::span<worker::worker* const> all,
              std::size_t nic_count)
      : nic(std::move(opened)),
        workers(static_cast<unsigned>(all.size())),
        director(nic->rss().key, ours, nic->rss().table),
        follows_nic(director.serves(workers, tcp::limits::ephemeral_port_first,
                                    tcp::limits::ephemeral_ports)),
        frames(workers, nic->queues(), all.front()->number),
        news(nic->device_name(), nic_count) {
    if (!follows_nic) director = steering::flow_director(key, ours, workers);
    // All workers of a server must have the same counters, even one that has a NIC to itself.
    for (unsigned index = 0; index < workers && all[index]->mesh != nullptr; ++index)
      views.push_back(std::make_unique<steering::steered_queue>(
          index, nic->queue(index), all[index]->memory, frames, *all[index]->mesh, director));
    if (follows_nic)
      for (const auto& view : views) view->compare_hashes_with(port::device_hash_of);
  }

  /// Lets new connections avoid busy workers. requires: several workers.
  void place_by(worker_loads& loads, port::nic_kind kind) {
    // A TAP device delivers a connection to the queue on which it was last answered.
    const bool takes_turns = kind == port::nic_kind::tap || nic->queues() == 1;
    if (follows_nic && nic->rss().is_writable) votes.emplace(nic->rss().table, nic->queues());
    // Otherwise a diverted connection is copied between workers for as long as it lasts.
    const unsigned percent_min =
        takes_turns || votes ? 0 : steering::flow_table::copying_percent_min;
    flows.emplace(director, loads,
                  steering::flow_table::options{{frames.first_worker(), workers, percent_min},
                                                takes_turns,
                                                tcp::limits::ephemeral_port_first,
                                                worker::read_clock,
                                                votes && !takes_turns ? &*votes : nullptr});
    for (const auto& view : views) view->place_by(*flows, votes ? &*votes : nullptr);
  }

  /// Makes the NIC deliver diverted connections to their workers. Call it regularly.
  void update_rss_table(instant now) {
    if (votes && votes->update_table() && rss_write_at == never) rss_write_at = now;
    if (now < rss_write_at) return;
    rss_write_at = nic->set_rss_table(votes->table()) ? never : now + std::chrono::minutes(1);
  }

  [[nodiscard]] packet_queue& queue_of(unsigned index) const {
    return views.empty() ? nic->queue(index) : *views[index];
  }

  std::unique_ptr<port::port> nic;
  unsigned workers;
  steering::flow_director director;
  bool follows_nic;  ///< the NIC's key and table decide the home worker of a connection
  steering::frame_mesh frames;
  std::optional<steering::rss_votes> votes;
  std::optional<steering::flow_table> flows;
  instant rss_write_at = never;
  std::vector<std::unique_ptr<steering::steered_queue>> views;
  shared_wire wire{workers};
  nic_news news;
  std::uint64_t events_seen = 0;
  instant next_reading = instant::min();
  instant next_statistics = instant::min();
};

}  // namespace wirebird::agent
