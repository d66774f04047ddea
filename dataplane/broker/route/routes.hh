#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/arrivals/lane_reader.hh"
#include "dataplane/broker/link/link_host.hh"
#include "dataplane/crossing/ending_links.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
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
    const connection_index& by_id;
    worker_links& peers;
    lane_reader& arrivals;
    route_table& table;
    fanout& fanouts;
    crossing::ending_links& ending;
    server_names& names;
    const bool& is_shut_down;
    std::function<std::unique_ptr<route_session>(routes&, stream::connection&, std::uint64_t dial,
                                                 instant)>
        make_session;
  };

  routes(collaborators, protocol::link_kind) noexcept;
  ~routes();
  routes(const routes&) = delete;
  routes& operator=(const routes&) = delete;

  [[nodiscard]] protocol::link_kind kind() const noexcept { return kind_; }

  // link_host.
  /// Sends INFO at once; without a text for it yet, when set_info() has one.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void set_info(std::string_view json, instant now) override;
  void expect(std::uint64_t dial, std::string_view connect_json, std::string_view remote) override;
  /// Sends CONNECT and INFO at once. returns: null when there is no memory.
  [[nodiscard]] stream::handler* on_dialled(std::uint64_t dial, stream::connection&,
                                            instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override;

  void shutdown(instant now);
  /// The broker has another snapshot. requires: these are routes, not gateways.
  void follow_compression(instant now);
  void append_summaries(std::vector<route_summary>&) const;
  /// Follows the progress of other workers, and destroys finished routes. Once per iteration.
  void poll(instant now);

  // For the sessions.
  /// Passes a signal to a connection of any worker, behind all records for that worker.
  void send_signal(unsigned worker, const crossing::route_signal&, instant now);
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
  [[nodiscard]] stream::handler* add(stream::connection&, const expected_dial&, instant now);

  collaborators with_;
  protocol::link_kind kind_;
  std::string info_line_;  ///< empty: not known yet
  std::vector<expected_dial> dials_;
  std::vector<std::unique_ptr<route_session>> sessions_;
  instant next_stranger_told_{};  ///< when the log may name one again
};

}  // namespace wirebird::broker
