#pragma once

#include "dataplane/agent/cluster/route_logins.hh"
#include "dataplane/agent/log/log.hh"
#include "dataplane/agent/waiting_messages.hh"
#include "dataplane/config/options.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/plane/messages.hh"
#include "protocol/plane/repeat_limit.hh"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <poll.h>

namespace wirebird::agent {

/// Between wirebird-control, which decides about routes, and the workers that serve them: carries
/// each order to the worker that has the route, judges passwords, and remembers what a control that
/// starts later has to know. Main thread; never waits.
class route_registry {
 public:
  /// More connections of other servers are closed at once.
  static constexpr std::size_t routes_max = 1024;

  explicit route_registry(log& sink) : log_(sink) {}

  /// Before the workers run; they outlive this. `cluster`: as for use().
  void open(std::vector<worker::worker*>, const config::cluster_options& cluster);
  /// Users and passwords from now on. Closes the routes whose login or permissions differ from the
  /// last ones; they connect again under the new ones. Call it after the workers have those.
  void use(const config::cluster_options& next);

  // Orders of wirebird-control.
  void obey(const protocol::plane::follow_routes&);
  void obey(const protocol::plane::route_texts&);
  void obey(const protocol::plane::dial_route&);
  void obey(const protocol::plane::register_route&);
  void obey(const protocol::plane::send_to_route&);
  void obey(const protocol::plane::close_route&);
  void obey(const protocol::plane::log_line&);
  /// The control that followed has gone; routes stay as they are.
  void on_control_gone();
  /// Lame duck has begun.
  void on_leaving();

  /// Adds what poll() has to watch.
  void watch(std::vector<pollfd>& into) const;
  /// Takes what the workers say. After every poll().
  void take_events();
  /// Something waits for wirebird-control...
  [[nodiscard]] bool has_waiting() const noexcept { return !events_.empty() || may_repeat(); }
  /// ...or for room at a worker, which says nothing when it has some: look again soon.
  [[nodiscard]] bool has_late_orders() const noexcept;
  /// Gives to `send(packet)` what waits, until that returns false.
  template <std::predicate<std::string_view> Send>
  void flush(Send&& send) {
    if (!events_.flush(send) || !may_repeat()) return;
    repeat_state();
    events_.flush(send);
  }

 private:
  struct route {
    std::size_t worker = 0;
    std::uint64_t dial = 0;
    std::string address{};
    std::uint16_t port = 0;
    std::uint32_t configured = 0;  ///< number of the configured route that it is; 0: none
    bool is_registered = false;
    bool is_authorized = false;
    bool is_explained = false;  ///< the cause of its end is logged, here or by control
    std::string connect{};      ///< the peer's, without its password
    std::string info{};         ///< its first, which is about itself
    std::string leaving{};      ///< the INFO that says it is in lame duck
  };
  struct event_visitor;

  /// The worker gets it when it has room. returns: false when too much waits already; then the
  /// order is lost, and control repeats it when it hears the state again.
  bool give(std::size_t worker, std::string packet);
  void give_late_orders();
  /// To the worker that has the route. returns: as give().
  template <typename Order>
  bool pass_on(const Order&);
  void refuse(std::uint64_t id, std::string_view error, std::string_view reason);
  void judge(std::uint64_t id, route&, std::string_view connect);
  void admit(std::uint64_t id, route&);
  void tell(std::string packet);
  /// The answers to a state are orders, which would not fit while others wait.
  [[nodiscard]] bool may_repeat() const noexcept { return repeats_ && !has_late_orders(); }
  void repeat_state();
  void note(std::uint64_t id, const route&, std::string_view text);
  /// Logs why a route does not come about, unless the log has said the same lately.
  void explain(route&, std::string_view reason);
  void take_verdicts();

  log& log_;
  std::vector<worker::worker*> workers_;
  config::cluster_options cluster_;
  route_logins logins_;
  protocol::plane::repeat_limit failures_;
  std::map<std::uint64_t, route> routes_;
  std::map<std::uint64_t, std::uint32_t> dials_;  ///< those under way; value as route::configured
  std::vector<waiting_messages> late_orders_;     ///< for each worker
  std::size_t next_worker_ = 0;                   ///< dials next
  bool follows_ = false;                          ///< a control wants to hear of routes
  bool repeats_ = false;                          ///< events are lost: the whole state comes next
  bool is_leaving_ = false;                       ///< lame duck
  waiting_messages events_;                       ///< for control
};

}  // namespace wirebird::agent
