#pragma once

#include "control/server/cluster/data_connections.hh"
#include "control/server/cluster/link_policy.hh"
#include "control/server/cluster/route_logins.hh"
#include "control/server/log/log.hh"
#include "control/server/network/nic_group.hh"
#include "control/server/workers/waiting_messages.hh"
#include "dataplane/worker/clock.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/plane/messages.hh"
#include "protocol/plane/repeat_limit.hh"

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// Between wirebird-control, which decides about routes, leaf nodes and gateways, and the workers
/// that serve them: carries each command to the worker that has the link, checks passwords, and
/// remembers what a control that starts later has to know. Main thread; never waits.
class route_registry {
 public:
  struct link {
    protocol::link_kind kind = protocol::link_kind::route;
    std::size_t worker = 0;
    std::uint64_t dial = 0;
    std::string address{};
    std::uint16_t port = 0;
    std::uint32_t configured = 0;  ///< number of the configured URL that was dialled; 0: none
    std::string remote{};          ///< as in plane::dial_route
    bool is_registered = false;
    bool is_authorized = false;
    bool is_explained = false;               ///< the cause of its end is logged, here or by control
    std::string connect{};                   ///< the peer's, without its secrets
    std::string info{};                      ///< its first, which is about itself
    std::string last_info{};                 ///< see link_policy::keeps_info()
    std::string dial_command{};              ///< the encoded command that dialled a route
    std::optional<data_connections> data{};  ///< of a registered route to a Wirebird server
    std::uint64_t data_of = 0;               ///< of a data connection: the id of its route
    bool is_confirmed = false;               ///< see plane::route_confirmed
  };

  /// `clock` has to be that of the workers' load reports.
  explicit route_registry(log& sink, std::function<instant()> clock = worker::read_clock)
      : log_(sink), clock_(std::move(clock)) {}

  /// Before the workers run; they, the NICs and the loads outlive this.
  void open(std::vector<worker::worker*>, std::span<const nic_group> = {}, worker_loads* = nullptr);
  /// The server has links of this kind. After open(), before the workers run. The policy outlives
  /// every other call.
  void serve(protocol::link_kind, const link_policy&);
  /// Whether the server has links of any kind.
  [[nodiscard]] bool is_serving() const noexcept { return policies_ != decltype(policies_)(); }
  /// returns: the keys of the leaf remotes that have a connection. lifetime: until take_events().
  [[nodiscard]] std::set<std::string_view> connected_remotes() const;
  [[nodiscard]] std::size_t registered_routes() const;
  [[nodiscard]] bool has_link(protocol::link_kind) const;
  /// For reloads. It has no effect in lame duck mode, because the links would not come back.
  void close_if(protocol::link_kind, const std::function<bool(const link&)>&,
                std::string_view error, std::string_view reason);
  /// The login has changed: closes the links that peers have dialled.
  void close_accepted(protocol::link_kind);
  /// Applies to the routes that are registered from now on. See broker::route_rules.
  void set_connections_per_route(unsigned most, unsigned separating_workers_min) noexcept;

  // Orders of wirebird-control.
  void obey(const protocol::plane::follow_routes&);
  void obey(const protocol::plane::route_texts&);
  void obey(const protocol::plane::dial_route&);
  void obey(const protocol::plane::register_route&);
  void obey(const protocol::plane::send_to_route&);
  void obey(const protocol::plane::close_route&);
  /// The control that followed has gone; routes stay as they are.
  void on_control_gone();
  /// Lame duck has begun.
  void on_leaving();

  /// One of these is readable when take_events() has work.
  [[nodiscard]] std::vector<int> descriptors() const;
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
  struct pending_dial {
    std::uint32_t configured = 0;
    std::string remote{};
    std::string command{};
    std::uint64_t data_of = 0;
    std::optional<std::size_t> shared_worker{};  ///< if dial_terms::worker was set
    protocol::link_kind kind = protocol::link_kind::route;
  };
  struct event_visitor;

  /// The worker gets it when it has room. returns: false when too much waits already; then the
  /// order is lost, and control repeats it when it hears the state again.
  bool give(std::size_t worker, std::string packet);
  void give_late_orders();
  [[nodiscard]] std::size_t dialling_worker(const protocol::plane::dial_route&, const dial_terms&);
  /// For links that must share a worker on a server with several NICs. returns: the worker of the
  /// other outgoing links of this kind, or `nearest` if none of them has a path to the peer.
  [[nodiscard]] std::size_t shared_worker(protocol::link_kind, const ip_address& peer,
                                          std::size_t nearest);
  /// To the worker that has the route. returns: as give().
  template <typename Order>
  bool pass_on(const Order&);
  void refuse(std::uint64_t id, std::string_view error, std::string_view reason);
  void refuse_login(std::uint64_t id, const link&);
  void judge(std::uint64_t id, link&, std::string_view connect);
  void admit(std::uint64_t id, link&);
  void tell(std::string packet);
  /// The same with an event of one link, unless that is a data connection, which control ignores.
  void tell(const link&, std::string packet);
  [[nodiscard]] const link_policy& policy_of(const link& one) const noexcept {
    return *policies_[index_of(one.kind)];
  }
  /// The answers to a state are orders, which would not fit while others wait.
  [[nodiscard]] bool may_repeat() const noexcept { return repeats_ && !has_late_orders(); }
  void repeat_state();
  void note(std::uint64_t id, const link&, std::string_view text);
  /// Logs why a route does not come about, unless the log has said the same lately.
  void explain(link&, std::string_view reason);
  void take_verdicts();

  // route_registry_data.cc
  /// Whether the workers of this NIC can carry data connections of the route.
  [[nodiscard]] bool can_serve(const nic_group&, const link& route) const;
  void plan_data_connections(link& route) const;
  /// returns: null unless the route exists and may have data connections.
  [[nodiscard]] data_connections* plan_of(std::uint64_t route);
  [[nodiscard]] worker_loads::candidates candidates_of(const data_connections&) const noexcept;
  void dial_data_connection(std::uint64_t route);
  /// Withdraws a connection from control if its CONNECT names a route.
  void notice_data_connection(std::uint64_t id, link& accepted);
  /// Registers or closes a data connection once it has logged in and has sent INFO.
  void admit_data_connection(std::uint64_t id, link&);
  void on_confirmed(std::uint64_t id);
  void on_data_connection_closed(const link&);

  log& log_;
  std::function<instant()> clock_;
  std::vector<worker::worker*> workers_;
  std::span<const nic_group> nics_;
  worker_loads* loads_ = nullptr;
  std::array<const link_policy*, protocol::link_kinds> policies_{};  ///< null: no such links
  std::array<std::size_t, protocol::link_kinds> counts_{};
  route_logins logins_;
  protocol::plane::repeat_limit failures_;
  std::map<std::uint64_t, link> routes_;
  std::map<std::uint64_t, pending_dial> dials_;             ///< those under way
  std::vector<waiting_messages> late_orders_;               ///< for each worker
  std::size_t next_worker_ = 0;                             ///< dials next
  std::uint64_t last_data_dial_ = std::uint64_t{1} << 63U;  ///< beyond the numbers of control
  unsigned connections_per_route_ = 1;
  bool separates_directions_ = false;
  bool follows_ = false;     ///< a control wants to hear of links
  bool repeats_ = false;     ///< events are lost: the whole state comes next
  bool is_leaving_ = false;  ///< lame duck
  waiting_messages events_;  ///< for control
};

}  // namespace wirebird::agent
