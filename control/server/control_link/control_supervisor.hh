#pragma once

#include "control/os/event_loop.hh"
#include "control/os/restart_backoff.hh"
#include "control/server/cluster/route_registry.hh"
#include "control/server/control_link/control_connection.hh"
#include "control/server/control_link/unix_listener.hh"
#include "control/server/log/log.hh"
#include "control/server/workers/event_feed.hh"
#include "dataplane/base/time.hh"
#include "dataplane/worker/monitoring.hh"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

/// Keeps one wirebird-control running. It starts the process, sends the descriptors of the shared
/// memory and of the sockets, restarts a control that exits or falls silent, and tells the workers
/// whether control is up. Control ends with this process. With an external control, it waits for
/// that one to connect instead. Main thread; it waits only for a killed process to exit.
class control_supervisor {
 public:
  struct settings {
    std::string program;        ///< path of wirebird-control
    std::string external_link;  ///< where an external control connects; empty: we start our own
    worker::control_address* address;  ///< tells the workers whether control is up
    control_connection::order_handler on_order{};
    std::function<void()> on_serving{};  ///< control has begun to serve requests
  };

  /// All arguments outlive this object. `routes`: null without a cluster.
  control_supervisor(event_loop&, log&, event_feed&, route_registry* routes, settings);
  ~control_supervisor();
  control_supervisor(const control_supervisor&) = delete;
  control_supervisor& operator=(const control_supervisor&) = delete;

  /// Opens the socket pair for HTTP connections. returns: one sentence on why it failed, or an
  /// empty text.
  [[nodiscard]] std::string open();
  /// The descriptors that every control gets: the shared memory, and the listening sockets for
  /// pages. Call it before the first tick(); the caller keeps the descriptors.
  void share(int memory, std::span<const int> listeners);
  /// Control is needed from now on. Without effect when it was before.
  void begin(instant now);
  /// Ends the back-off, because the operator may have removed the cause of the failures.
  void on_reload(instant now) noexcept;
  [[nodiscard]] reload_answer take_reload_requests();
  /// Starts control when it is due, and ends a silent one. Call it in each turn.
  void tick(instant now);
  /// The server is about to end, which control tells the system account. returns: whether it will.
  bool announce_end();
  /// Whether a control still has to tell it.
  [[nodiscard]] bool tells_end() const noexcept { return link_ && !link_->has_told_end(); }
  /// Sends waiting answers and events until the link is full.
  void send(instant now);
  /// Whether control runs, or will be started by us.
  [[nodiscard]] bool is_expected() const noexcept { return link_ || start_due_ != never; }

  /// A control that is silent for longer is replaced.
  static constexpr duration silence_max = std::chrono::seconds(3);

 private:
  [[nodiscard]] bool is_ours() const noexcept { return settings_.external_link.empty(); }
  [[nodiscard]] bool spawn(int link);
  void await_exit();
  void receive(instant now);
  void greet(int link, instant now);
  void start(instant now);
  void end(instant now, const char* why);

  event_loop& loop_;
  log& log_;
  event_feed& events_;
  route_registry* routes_;
  settings settings_;
  unix_listener listener_;
  std::shared_ptr<control_connection> link_;
  descriptor_watch watch_{loop_, -1, [this] { receive(event_loop::now()); }};
  bool has_waiting_ = false;  ///< an answer or event waits for the link to become writable
  std::string state_;         ///< state kept by the last control
  pid_t child_ = -1;
  std::vector<pid_t> left_alone_;  ///< earlier ones that we may not kill and that have not exited
  int taken_from_ = -1;  ///< the other end of the workers' `handover`; every control gets it
  std::vector<int> greeted_with_;  ///< descriptors, as `hello` has them
  bool is_needed_ = false;
  instant start_due_ = never;  ///< when control is due to start; only while none runs
  restart_backoff backoff_{std::chrono::milliseconds(100), std::chrono::seconds(10)};
  bool told_missing_ = false;
};

}  // namespace wirebird::agent
