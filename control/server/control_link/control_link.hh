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
#include "control/server/placement/memory_budget.hh"
#include "dataplane/worker/orders.hh"
#include "dataplane/worker/worker.hh"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// Everything that a server has for wirebird-control: the shared memory, the process, and the
/// listener for HTTP. The process runs from the first configuration on that has pages, a cluster,
/// a catalogue or users in the system account. Main thread. It outlives the threads of the workers;
/// the shared memory outlives the workers.
class control_link {
 public:
  control_link(event_loop& loop, log& sink) : loop_(loop), log_(sink) {}

  /// What open() needs of the server.
  struct surroundings {
    std::vector<worker::worker*> workers;
    transport& connections;
    route_registry* routes;  ///< null if the server can have no links to others
    std::array<std::uint16_t, protocol::link_kinds> link_ports;
    server_orders orders;
    memory_budget memory;
    const engine_status* engine;  ///< outlives this
  };

  /// Call it after the workers have their transport and before they run: they write into the shared
  /// memory that it creates.
  result<> open(const config::options&, const worker::snapshot&, surroundings);

  /// Waits until the control that we started serves pages, so that both ports work when the first
  /// client connects. It waits 2 s at most, and stops when `is_interrupted`. After that
  /// the log says that pages are missing.
  void wait_for_pages(const std::function<bool()>& is_interrupted);
  /// Whether a control has connected and is ready now.
  [[nodiscard]] bool is_up() const noexcept { return address_.up.load(); }

  /// Events for a control that has subscribed to them.
  [[nodiscard]] event_feed& events() noexcept { return events_; }

  /// returns: the settings for wirebird-control, unless they are too large for the shared memory.
  result<std::string> describe(const config::options&, const worker::snapshot&) const;
  /// Endpoints show these settings, and the present status of the storage engine.
  void show(const config::options&, const worker::snapshot&);
  /// The same for the options of a reload.
  void update(const config::options&, const worker::snapshot&);
  /// Endpoints show the accounts of the current snapshot.
  void show_accounts();
  /// /metrics shows these lines of nic_report from now on.
  void show_nic(std::string_view metrics) {
    if (memory_) memory_->write_nic_metrics(metrics);
  }
  /// For the next show(). `statistics`: as keys::ocsp_peer_cache says.
  void set_ocsp_cache(const std::string& statistics) { ocsp_cache_ = statistics; }
  /// For the next show().
  void set_reload_failed(bool has_failed) noexcept { has_reload_failed_ = has_failed; }
  /// Call it in each turn.
  void serve();
  /// The server is about to end: waits until the system account knows that, 2 s at most. While the
  /// workers still run.
  void tell_end();
  /// Sends waiting events to control. Call it at the end of every turn of the main loop.
  void tell();
  /// returns: what answers the reload requests since the last call; null without a control.
  [[nodiscard]] reload_answer take_reload_requests() {
    return process_ ? process_->take_reload_requests() : nullptr;
  }

 private:
  [[nodiscard]] bool needs_control(const config::options&) const;
  // Steps of open(), in its order.
  void prepare_captures(const config::options&);
  void prepare_process(const config::options&, surroundings&);
  void open_relays();
  result<> make_memory(const memory_budget&, std::size_t closed_rows);
  result<> listen(const config::options&, transport&);

  void report_dropped_events();

  event_loop& loop_;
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
  const engine_status* engine_ = nullptr;
  std::string ocsp_cache_;
  std::uint64_t reported_drops_ = 0;  ///< of client events
  instant next_drop_report_{};
  std::uint64_t resident_budget_ = 0;  ///< see server_settings::memory_budget
  bool has_catalogue_ = false;
  bool has_reload_failed_ = false;
  std::uint16_t port_ = 0;  ///< number of the monitoring port, also if the kernel chose it; 0: none
  std::array<std::uint16_t, protocol::link_kinds> link_ports_{};  ///< by kind, likewise
  const std::string cluster_name_ = new_cluster_name();           ///< where none is configured
};

}  // namespace wirebird::agent
