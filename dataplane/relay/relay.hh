#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/relay/counters.hh"
#include "dataplane/stream/connection.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <memory>
#include <vector>

namespace wirebird::relay {

class link;
struct quiet_tag;

/// Opens connections to the HTTP server of wirebird-control.
class control_dialer {
 public:
  /// returns: a connection with the handler `user`, or null if control is not running.
  [[nodiscard]] virtual stream::connection* open(stream::handler& user, instant now) = 0;

 protected:
  ~control_dialer() = default;
};

/// HTTP on the broker's own address: passes the bytes of each connection to wirebird-control and
/// back without reading them, on any transport. In front of the client's bytes it sends a line of
/// the PROXY protocol (version 1) with the client's address. If control is not running, or ends
/// before it has sent anything, the client gets a short 503.
///
/// limits.hh bounds it. Used by one worker; timers fire from the given wheel.
class relay final : public stream::acceptor {
 public:
  relay(control_dialer&, timer_wheel&, stream::scheduler&) noexcept;
  ~relay();
  relay(const relay&) = delete;
  relay& operator=(const relay&) = delete;

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  /// Lowers the number of connections when there are few open files. At least 1, at most
  /// connections_max.
  void limit(std::size_t connections) noexcept;
  /// Closes all connections after their last bytes.
  void shutdown(instant now);

  /// Number of connections of which at least one side is open.
  [[nodiscard]] std::size_t connections() const noexcept { return links_.size(); }
  [[nodiscard]] const counters& counts() const noexcept { return counts_; }

 private:
  friend class link;
  void remove(const link&) noexcept;
  void make_room(instant now);

  control_dialer& control_;
  timer_wheel& timers_;
  stream::scheduler& tasks_;
  counters counts_;
  intrusive_list<link, quiet_tag> open_;  ///< quiet for the longest time first
  std::size_t open_count_ = 0;
  std::size_t open_max_;
  std::vector<std::unique_ptr<link>> links_;
};

}  // namespace wirebird::relay
