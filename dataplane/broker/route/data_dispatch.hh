#pragma once

#include "dataplane/broker/route/connection_flow.hh"
#include "dataplane/crossing/worker_set.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <map>

namespace wirebird::broker {

class worker_links;

/// Assigns this server's workers to the data connections of one route, and writes the marks for
/// their fences. Lives on the route's worker.
///
/// A worker switches at most once, from the route to a data connection. In a *round*, some workers
/// get a signal and answer it behind their earlier records for the route. Marks wait for the end of
/// the round, so the peer reads all those records first. No worker waits for a round.
class data_dispatch {
 public:
  data_dispatch(const connection_flow::collaborators& with, worker_links& lanes,
                const protocol::route_layout& layout, bool is_dialler) noexcept
      : with_(with), lanes_(lanes), layout_(layout), is_dialler_(is_dialler) {}

  void on_signal(const crossing::route_signal&);
  /// requires: the peer is not silent.
  void on_heartbeat(duration interval);
  /// Once per iteration.
  void run(instant now) {
    if (are_marks_held()) continue_rounds(now);
  }
  void on_route_closed(instant now);

 private:
  struct data_connection {
    crossing::route_signal report;   ///< the last data_changed
    std::uint64_t wanted_fence = 0;  ///< waits for its mark; 0 if none does
    std::uint64_t round_fence = 0;   ///< the same from before the present round
    unsigned workers = 0;            ///< that send through it
    bool has_new_workers = false;    ///< they switch in the present round
  };

  [[nodiscard]] bool needs_round() const noexcept { return !invited_.empty(); }
  [[nodiscard]] bool are_marks_held() const noexcept { return is_in_round_ || needs_round(); }
  void on_data_changed(const crossing::route_signal&);
  void on_ready(data_connection&);
  /// Moves workers from the route until the connections have even shares.
  void share_evenly();
  void assign(unsigned worker, data_connection&);
  void continue_rounds(instant now);
  void begin_round(instant now);
  void end_round();
  void write_mark(const data_connection&, std::uint64_t fence);

  const connection_flow::collaborators& with_;
  worker_links& lanes_;
  protocol::route_layout layout_;
  bool is_dialler_;
  std::map<std::uint64_t, data_connection> connections_;  ///< by id
  std::map<unsigned, data_connection*> next_switches_;    ///< by worker
  std::uint64_t assigned_ = 0;    ///< the workers with a data connection, a bit each
  crossing::worker_set invited_;  ///< the workers of the next round
  unsigned ready_ = 0;            ///< the number of confirmed connections
  unsigned missing_answers_ = 0;
  duration since_ready_{};
  bool is_in_round_ = false;
};

}  // namespace wirebird::broker
