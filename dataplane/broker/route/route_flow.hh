#pragma once

#include "dataplane/base/ring_queue.hh"
#include "dataplane/broker/route/connection_flow.hh"
#include "dataplane/broker/route/data_dispatch.hh"

namespace wirebird::broker {

class worker_links;

/// The part of the FLOW protocol that only the route has. It directs this server's data
/// connections, and passes the peer's marks on once all workers have applied the input in front of
/// them.
class route_flow final : public connection_flow {
 public:
  route_flow(const collaborators& with, worker_links& lanes, const protocol::route_layout& layout,
             bool is_dialler) noexcept
      : connection_flow(with), lanes_(lanes), dispatch_(with_, lanes, layout, is_dialler) {}

  void on_closed(close_reason, instant now) override;
  void on_signal(const crossing::route_signal&, instant now) override;
  void run(instant now) override;

 private:
  struct pending_mark {
    std::uint64_t change = 0;  ///< see worker_barriers
    std::uint64_t connection = 0;
    std::uint64_t fence = 0;
    unsigned worker = 0;
  };

  [[nodiscard]] bool on_fence_line(const protocol::flow_op&) override;
  void on_silence(bool is_silent) override;
  void on_leaving() override;
  void on_heartbeat(duration silence, instant now) override;

  worker_links& lanes_;
  data_dispatch dispatch_;
  ring_queue<pending_mark> marks_;
  unsigned heartbeats_ = 0;
};

}  // namespace wirebird::broker
