#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <cstdint>

namespace wirebird::broker {

class publisher;
class worker_progress;
struct crossing_tag;

/// What a connection waits for from other workers before it reads on.
enum class barrier_wait : std::uint8_t {
  none,
  /// PING: other workers have applied this client's SUBs and UNSUBs, and what they had sent to this
  /// worker by then is delivered.
  pong,
  /// UNSUB: what other workers have sent to this worker is delivered.
  unsubscribe,
  /// A message that each of its receivers on other workers may refuse: they have answered.
  responders,
  /// SUB or UNSUB, while a lane to another worker is full: the lane has room.
  lanes,
};

/// One wait at a time: the connection reads nothing meanwhile, so nothing else can begin one. Lives
/// in its publisher.
class barrier final : public list_hook<crossing_tag> {
 public:
  explicit barrier(publisher& owner) noexcept : owner_(owner) {}

  /// The connection caused this change of interest, or sent this request. The next PONG confirms
  /// it.
  void note(std::uint64_t change) noexcept { last_change_ = change; }
  [[nodiscard]] barrier_wait waits_for() const noexcept { return wait_; }

  /// returns: whether the connection may go on at once. If not, publisher::on_barrier() follows,
  /// and the connection must read nothing until then.
  [[nodiscard]] bool passes(barrier_wait, worker_progress&);

  // For worker_progress.
  /// returns: false when it has to wait for more.
  [[nodiscard]] bool on_known(worker_progress&, instant now);
  void on_caught_up(worker_progress&, instant now);
  void on_lanes_free(instant now) { finish(now); }

 private:
  void finish(instant now);

  publisher& owner_;
  std::uint64_t last_change_ = 0;
  barrier_wait wait_ = barrier_wait::none;
};

}  // namespace wirebird::broker
