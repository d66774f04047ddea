#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/arrivals/lane_reader.hh"
#include "dataplane/broker/link/links.hh"
#include "dataplane/broker/route/link_host.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class route_session;
class worker_links;
struct server_names;

/// The routes of one worker, or its gateways: accepts and keeps the connections. Decides nothing:
/// wirebird-control says what INFO and CONNECT contain and which connections stay. On the worker's
/// thread, between or within iterations.
class routes final : public link_host, private route_signal_listener {
 public:
  struct collaborators {
    const options& rules;
    connection_index& by_id;
    worker_links& peers;
    lane_reader& arrivals;
    server_names& names;
    const bool& is_shut_down;
    std::function<std::unique_ptr<route_session>(routes&, stream::connection&, std::uint64_t dial,
                                                 instant)>
        make_session;
  };

  routes(collaborators, links&, protocol::link_kind) noexcept;
  ~routes();
  routes(const routes&) = delete;
  routes& operator=(const routes&) = delete;

  [[nodiscard]] protocol::link_kind kind() const noexcept { return kind_; }
  /// Hears of every route from now on; outlives the broker. At start only.
  void tell(route_sink& sink) noexcept override { sink_ = &sink; }

  /// A peer has dialled. Sends INFO at once; without a text for it yet, when set_info() has one.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  /// JSON of INFO for connections from now on.
  void set_info(std::string_view json, instant now) override;

  /// An order to dial is under way: its connection will begin with this CONNECT, which has the
  /// user and the password. `remote`: as in plane::dial_route.
  void expect(std::uint64_t dial, std::string_view connect_json, std::string_view remote) override;
  /// The connection for an expected dial is there. Sends CONNECT and INFO at once. returns: null
  /// when there is no memory.
  [[nodiscard]] stream::handler* on_dialled(std::uint64_t dial, stream::connection&,
                                            instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override;

  // Orders about one route. Without effect when this worker has no open route with that id.
  /// The peer belongs to the cluster: it gets this server's interest, and messages from now on.
  void register_route(std::uint64_t route, const route_peer&, instant now) override;
  /// Whole lines of the route protocol (gossip), or none. A withheld greeting precedes them.
  void send(std::uint64_t route, std::string_view lines, instant now) override;
  /// Sends `-ERR 'error_text'` unless that is empty, then closes. `reason`: for on_route_closed().
  void close(std::uint64_t route, std::string_view error_text, std::string_view reason,
             instant now) override;
  void shutdown(instant now);
  /// The broker has another snapshot. requires: these are routes, not gateways.
  void follow_compression(instant now);

  /// One past the highest place of a route; as broker::places().
  [[nodiscard]] std::size_t places() const noexcept { return sessions_.size(); }
  /// returns: the route at that place; nothing when none is open there.
  [[nodiscard]] std::optional<route_summary> summary(std::size_t place) const noexcept;
  /// Tells `sink` of what peers want in the next `slots` of the subject table, with account,
  /// subject and queue for a sid. returns: whether the walk is at its end.
  [[nodiscard]] bool list_some(subject_walk& walk, std::uint32_t slots,
                               subscription_sink& sink) const {
    return links_.list_some(walk, slots, sink);
  }
  /// Routes whose connection has not ended.
  [[nodiscard]] std::size_t connections() const noexcept { return connected_; }

  /// Follows the progress of other workers, and destroys finished routes. Once per iteration.
  void poll(instant now);

  // For the sessions. returns: false when there was no room for the event.
  [[nodiscard]] bool tell_info(const route_session&, std::string_view json) noexcept;
  [[nodiscard]] bool tell_connect(const route_session&, std::string_view json) noexcept;
  void on_closed(const route_session&, std::string_view reason) noexcept;
  void on_confirmed(const route_session&) noexcept;
  /// Passes a signal to a connection of any worker, behind all records for that worker.
  void send_signal(unsigned worker, const crossing::route_signal&, instant now);
  void on_ended() noexcept { --connected_; }
  [[nodiscard]] bool withholds_greetings(instant now) const noexcept {
    return sink_->withholds_greetings(now);
  }
  [[nodiscard]] const std::string& info_line() const noexcept { return info_line_; }
  /// Something that is no server has sent bytes to the route port. returns: whether the log may say
  /// so: balancers that probe the port every second would fill it.
  [[nodiscard]] bool take_stranger(instant now) noexcept;

 private:
  struct expected_dial {
    std::uint64_t number = 0;
    std::string connect_line;
    std::string server_id;  ///< only of a data connection
  };

  void on_signal(const crossing::route_signal&, instant now) override;
  [[nodiscard]] route_session* find(std::uint64_t route) const noexcept;
  [[nodiscard]] stream::handler* add(stream::connection&, const expected_dial&, instant now);
  void destroy(std::size_t place);

  collaborators with_;
  links& links_;
  protocol::link_kind kind_;
  route_sink* sink_ = nullptr;  ///< null: this server has no cluster
  std::string info_line_;       ///< empty: not known yet
  std::vector<expected_dial> dials_;
  std::vector<std::unique_ptr<route_session>> sessions_;
  std::size_t connected_ = 0;
  instant next_stranger_told_{};  ///< when the log may name one again
};

}  // namespace wirebird::broker
