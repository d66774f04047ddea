#pragma once

#include "control/daemon/cluster/cluster_link.hh"
#include "control/daemon/discovery/finder.hh"
#include "control/daemon/findings/own_watch.hh"
#include "control/daemon/findings/tier_watch.hh"
#include "control/daemon/list_queue.hh"
#include "control/daemon/monitor/http/http_server.hh"
#include "control/daemon/monitor/http/render_queue.hh"
#include "control/daemon/monitor/http/router.hh"
#include "control/daemon/orders/operator_orders.hh"
#include "control/daemon/orders/order_sender.hh"
#include "control/daemon/plane/abnormal_closes.hh"
#include "control/daemon/plane/events.hh"
#include "control/daemon/plane/link.hh"
#include "control/daemon/plane/memory_view.hh"
#include "control/daemon/plane/refresher.hh"
#include "control/daemon/plane/usage.hh"
#include "control/daemon/services_process/services_link.hh"
#include "control/daemon/system/stream_watch.hh"
#include "control/daemon/system/system_service.hh"
#include "control/daemon/task_pool.hh"
#include "control/daemon/tier/observer.hh"
#include "control/process/own_log.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <tbb/global_control.h>

namespace wirebird::control {

/// All of wirebird-control: one loop for the link to wirebird and for HTTP clients, and an arena of
/// threads that render pages. It ends with wirebird. It is never destroyed, because the arena may
/// still render pages.
class service {
 public:
  explicit service(int link_descriptor);
  ~service() = delete;

  /// Runs until wirebird ends. returns: the exit code; errors are on stderr.
  [[nodiscard]] int run();

 private:
  void on_hello(const link::greeting&);
  void serve(std::unique_ptr<connection_source>, listener_kind, std::size_t connections_max);
  /// Serves a listening socket; a unix socket is `control_socket`.
  void serve_at(int listener, std::size_t connections_max);
  [[nodiscard]] server_access access();
  void on_event(plane_event);
  void on_reload();
  void on_route_event(const protocol::plane::from_wirebird&);
  void start_admission();
  void start_discovery();
  // These two are in service_catalogue.cc.
  void start_services();
  /// Tells the services process which accounts have services, and then does so every second.
  void find_service_accounts_in(std::chrono::seconds delay);
  void start_stream_watch();
  void start_observer(const std::string& server_id);
  void start_findings();
  /// A socket from wirebird that is no HTTP client's.
  void on_socket(std::string_view purpose, connection_source::socket);
  void tell_end();
  void enter_sandbox();
  void on_request(const request&, http_server::respond);
  /// Passes the plan on when its query to the storage engine, if it has one, has ended.
  void query_engine(page_plan, std::function<void(page_plan)> next);
  /// Renders the plan when the workers have written new figures.
  void refresh_and_render(const std::string& series, page_plan, http_server::respond);
  /// Takes both of the steps above. `series`: as in task_pool.
  void show(const std::string& series, page_plan, http_server::respond);
  [[nodiscard]] std::shared_ptr<snapshot> take_snapshot(const rows_wanted&);
  void make_page(const std::string& series, page_plan, std::shared_ptr<const snapshot>,
                 http_server::respond);
  void send_heartbeat();
  void end(const std::string& reason, int exit_code);

  boost::asio::io_context loop_{1};
  tbb::global_control threads_;  ///< oneTBB would allow fewer on a small machine
  task_pool arena_;
  link link_;
  order_sender orders_;
  boost::asio::steady_timer heartbeat_;
  std::unique_ptr<memory_view> memory_;
  std::optional<refresher> refresher_;
  std::optional<operator_orders> operators_;
  std::optional<usage> usage_;
  std::optional<list_queue> lists_;
  std::optional<cluster_link> cluster_;  ///< absent without links to other servers
  std::optional<finder> finder_;         ///< absent without options of discovery
  std::optional<system_service> system_;
  std::optional<stream_watch> streams_;
  std::optional<tier::observer> observer_;
  std::optional<findings::own_watch> own_findings_;
  std::optional<findings::tier_watch> tier_findings_;
  std::optional<services_link> services_;  ///< absent without a catalogue
  boost::asio::steady_timer service_accounts_{loop_};
  std::optional<router> router_;
  render_queue rendering_;
  std::optional<admission> allowed_;
  std::vector<std::unique_ptr<http_server>> servers_;
  std::shared_ptr<const snapshot> recent_;  ///< for server_access::recent
  event_list events_;
  abnormal_closes closes_;
  own_log log_;
  std::string configured_cluster_;  ///< the name that a server without routes and gateways shows
  std::uint64_t load_ns_ = 0;       ///< the load time of the last configuration that was seen
  int exit_code_ = 0;
};

}  // namespace wirebird::control
