#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/client_urls.hh"
#include "control/server/control_link/control_orders.hh"
#include "control/server/control_link/control_supervisor.hh"
#include "control/server/control_link/directory_text.hh"
#include "control/server/control_link/page_listeners.hh"
#include "control/server/control_link/settings_text.hh"
#include "control/server/control_link/status_memory.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "control/server/process/files.hh"
#include "dataplane/worker/worker.hh"
#include "protocol/server_info.hh"

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <poll.h>

namespace wirebird::agent {

/// Everything that a server has for wirebird-control: the shared memory, the process, and the
/// listener for HTTP. The process runs from the first configuration on that has pages, a cluster,
/// a catalogue or users in the system account. Main thread. It outlives the threads of the workers;
/// the shared memory outlives the workers.
class control_link {
 public:
  explicit control_link(log& sink) : log_(sink) {}

  /// What open() needs of the server.
  struct surroundings {
    std::vector<worker::worker*> workers;
    transport& connections;
    route_registry* routes;  ///< null if the server can have no links to others
    std::array<std::uint16_t, protocol::link_kinds> link_ports;
    server_orders orders;
    std::size_t list_bytes;       ///< as of status_memory::shape
    const engine_status* engine;  ///< outlives this
  };

  /// Call it after the workers have their transport and before they run: they write into the shared
  /// memory that it creates. returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] std::string open(const config::options&, const protocol::server_info&,
                                 const broker::options&, surroundings);

  /// Waits until the control that we started serves pages, so that both ports work when the first
  /// client connects. It waits 2 s at most, and stops when `interrupt` becomes readable. After that
  /// the log says that pages are missing.
  void wait_for_pages(int interrupt);
  /// Whether a control has connected and is ready now.
  [[nodiscard]] bool is_up() const noexcept { return address_.up.load(); }
  /// The monitoring port, if there is one.
  [[nodiscard]] std::optional<served_port> monitoring() const;

  /// Events for a control that has subscribed to them.
  [[nodiscard]] event_feed& events() noexcept { return events_; }

  /// Before a new configuration takes effect: prepares what pages will show of it. returns: one
  /// sentence on why it does not fit, or an empty text.
  [[nodiscard]] std::string prepare(const config::options&, const protocol::server_info&,
                                    const broker::options&);
  /// Pages show the configuration that was prepared last.
  void update(const config::options&);
  /// Endpoints show the accounts of the current snapshot.
  void show_accounts();
  /// /metrics shows these lines of nic_report from now on.
  void show_nic(std::string_view metrics) {
    if (memory_) memory_->write_nic_metrics(metrics);
  }
  /// `statistics`: as keys::ocsp_peer_cache says.
  void on_ocsp_cache(const std::string& statistics, const config::options&,
                     const protocol::server_info&, const broker::options&);
  /// The status of the storage engine has changed.
  void on_engine(const config::options&, const protocol::server_info&, const broker::options&);
  /// Lame duck: health checks report it from now on.
  void on_lame_duck(const config::options&, const protocol::server_info&, const broker::options&);
  /// For poll(); the descriptor is -1 when there is nothing to wait for.
  [[nodiscard]] pollfd watched() const noexcept;
  /// The timeout for poll() in milliseconds; -1: none. `longest`: the timeout of the rest of the
  /// agent.
  [[nodiscard]] int patience_ms(int longest) const;
  /// After every poll().
  void serve();
  /// The server is about to end: waits until the system account knows that, 2 s at most. While the
  /// workers still run.
  void tell_end();
  /// Sends waiting events to control. Call it at the end of every turn of the main loop.
  void tell();
  /// See server_orders::reload.
  void answer_reloads(const order_outcome& outcome) {
    if (process_) process_->answer_reloads(outcome);
  }

 private:
  [[nodiscard]] bool needs_control(const config::options&) const;
  // Steps of open(), in its order.
  void prepare_captures(const config::options&);
  void prepare_process(const config::options&, surroundings&);
  void open_relays();
  [[nodiscard]] std::string make_memory(std::size_t list_bytes, std::size_t closed_rows);
  /// Writes the configuration that was described last into the shared memory.
  void publish(const config::options&);
  [[nodiscard]] std::string listen(const config::options&, transport&);
  [[nodiscard]] std::string describe(const config::options&, const protocol::server_info&,
                                     const broker::options&, const server_times&);

  log& log_;
  event_feed events_;
  worker::control_address address_;
  std::optional<status_memory> memory_;
  page_listeners listeners_;
  std::optional<capture_run> captures_;
  std::optional<control_orders> orders_;
  std::optional<control_supervisor> process_;
  std::vector<worker::worker*> workers_;
  std::string host_;  ///< the monitoring port's host as configured
  std::function<const accounts::account_table&()> account_table_;
  directory_cache directory_{status_memory::directory_bytes_max};
  server_times times_;
  server_times prepared_times_;  ///< of a reload that may still be refused
  const engine_status* engine_ = nullptr;
  std::string ocsp_cache_;
  bool has_catalogue_ = false;
  std::string settings_;    ///< for the plane memory
  std::uint16_t port_ = 0;  ///< number of the monitoring port, also if the kernel chose it; 0: none
  std::array<std::uint16_t, protocol::link_kinds> link_ports_{};  ///< by kind, likewise
  const std::string cluster_name_ = new_cluster_name();           ///< where none is configured
};

}  // namespace wirebird::agent
