#pragma once

#include "dataplane/base/time.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

class barrier;
struct laggard;
struct publisher_address;

/// Publishers that are known only by their address, as this worker's subscribers need them. One
/// worker.
class remote_publishers {
 public:
  /// Asks a publisher to wait for a subscriber that lags. Without room for the request, the next
  /// message brings another one.
  virtual void stop_publisher(const publisher_address&, const laggard&, instant now) = 0;
  /// The subscriber has caught up: its publishers on these workers, a bit each, read again.
  virtual void release_publishers(std::uint64_t workers, std::uint64_t subscriber) = 0;
  /// Tells a publisher how fast one of its subscribers is; see wait_rule::on_delivered().
  virtual void show_pace(const publisher_address&, std::uint64_t subscriber, std::uint64_t rate,
                         instant now) = 0;
  /// returns: bytes that may still arrive after all remote publishers were asked to wait.
  [[nodiscard]] virtual std::size_t under_way_max() const noexcept = 0;

 protected:
  ~remote_publishers() = default;
};

class lane_writer {
 public:
  /// Makes the records that were written so far visible to the other workers.
  virtual void publish() noexcept = 0;

 protected:
  ~lane_writer() = default;
};

/// How far other workers are with what this worker sent, and this worker with what they sent.
class worker_progress {
 public:
  /// All workers have applied the change of interest with this number, or have answered the request
  /// with this number.
  [[nodiscard]] virtual bool is_known(std::uint64_t change) const noexcept = 0;
  /// Everything that other workers have sent up to now is delivered.
  [[nodiscard]] virtual bool is_caught_up() const noexcept = 0;
  /// Calls barrier::on_known() when other workers have applied more.
  virtual void wait_until_known(barrier&) = 0;
  /// Calls barrier::on_caught_up() when everything that was sent up to now is delivered.
  virtual void wait_until_caught_up(barrier&) = 0;
  /// Calls barrier::on_lanes_free() when no change of interest waits for room on a lane.
  virtual void wait_for_lanes(barrier&) = 0;

 protected:
  ~worker_progress() = default;
};

}  // namespace wirebird::broker
