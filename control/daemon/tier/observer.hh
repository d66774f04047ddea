#pragma once

#include "control/common/broker_client.hh"
#include "control/common/query.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/streams/streamz.hh"
#include "control/daemon/system/message_context.hh"
#include "control/daemon/system/system_access.hh"
#include "control/daemon/tier/node_request.hh"
#include "control/daemon/tier/roster.hh"
#include "control/daemon/tier/stream_census.hh"
#include "control/daemon/tier/tierz.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control::tier {

/// Serves /tierz. It asks all servers in the system account, but only when /tierz is requested, and
/// requests that come close together share one round. Without readers it follows only this server's
/// routes, the events that servers publish anyway, and the streams that stream_census asks for. On
/// the loop.
class observer {
 public:
  using respond = std::function<void(page)>;
  struct surroundings {
    std::function<cluster_view()> cluster;
    system_publisher publish;
    /// Renders a plan with new statistics, and passes the result on, on the loop.
    std::function<void(page_plan, respond)> show;
    std::function<std::vector<std::string>()> own_users;  ///< see without_secrets()
    std::function<bool()> has_engine;
  };

  observer(boost::asio::io_context&, const std::string& server_id, surroundings);

  /// Answers begin with this.
  [[nodiscard]] const std::string& inbox() const noexcept { return inbox_; }
  /// An answer, or an event about another server.
  void on_message(const broker_client::message&);
  void on_request(const query&, const viewer&, respond);
  /// Calls back when known() has the results of a recent round, which may be at once.
  void after_round(std::function<void()>);
  [[nodiscard]] const roster& known() const noexcept { return roster_; }

  /// Requests within this time of a round get its results.
  static constexpr auto round_lifetime = std::chrono::milliseconds(700);
  /// A round waits this long for other servers. Later answers show in the next response.
  static constexpr auto round_wait = std::chrono::milliseconds(200);
  static constexpr auto node_timeout = std::chrono::seconds(3);
  static constexpr std::size_t node_requests_max = 128;
  /// The streams of further servers are not remembered, and without /streamz have no history.
  static constexpr std::size_t samples_max = 16;

 private:
  using clock = std::chrono::steady_clock;
  struct open_request {
    std::string node_id;
    clock::time_point deadline;
    respond user;
    std::optional<streams::selection> listing;  ///< see is_listed_by_jsz()
  };

  void begin_round();
  void ask_all(const std::string& kind, std::string_view body = "");
  /// One of the things that the round waits for has happened.
  void advance_round();
  void answer(const query&, const viewer&, const respond&);
  void ask_node(const query&, const viewer&, const respond&);
  /// `listing`: as in open_request.
  void send_to(const std::string& node_id, const node_request&,
               std::optional<streams::selection> listing, const respond&);
  void on_node_answer(std::uint64_t number, std::string_view json);
  /// A server gets no message of its own, so its answer is rendered directly.
  void ask_self(const node_request&, respond);
  [[nodiscard]] std::string list_streams(const open_request&, std::string_view jsz);
  /// returns: /streamz of a server that is down, as it was last read; nothing if it never was.
  [[nodiscard]] std::optional<std::string> last_streams(const node&, const query&) const;
  [[nodiscard]] stream_census::actions census_actions();
  void tick();

  surroundings dependencies_;
  std::string inbox_;
  roster roster_;
  message_context context_{.number = 0, .active_servers = 1};
  boost::asio::steady_timer round_timer_;
  boost::asio::steady_timer tick_timer_;
  clock::time_point round_at_{};
  clock::time_point links_at_{};                ///< when a round last asked for links and settings
  std::size_t awaited_ = 0;                     ///< by the current round; 0: none is running
  std::vector<std::function<void()>> waiting_;  ///< for the end of the round
  std::map<std::uint64_t, open_request> open_;
  std::map<std::string, streams::sample> samples_;  ///< from answers to JSZ, by id
  std::uint64_t last_number_;                       ///< of a request to one node
  stream_census census_;
};

}  // namespace wirebird::control::tier
