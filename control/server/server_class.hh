#pragma once

#include "control/config/reload.hh"
#include "control/config/version.hh"
#include "control/server/account_service.hh"
#include "control/server/cluster/cluster.hh"
#include "control/server/control_link/control_link.hh"
#include "control/server/engine/mqtt_replicas.hh"
#include "control/server/engine/storage_engine.hh"
#include "control/server/engine/waiting_reloads.hh"
#include "control/server/log/log.hh"
#include "control/server/login/auth_service.hh"
#include "control/server/network/allowed_sources.hh"
#include "control/server/network/dhcp_session.hh"
#include "control/server/network/socket_file.hh"
#include "control/server/ocsp/ocsp_service.hh"
#include "control/server/placement/budget.hh"
#include "control/server/placement/placement.hh"
#include "control/server/process/files.hh"
#include "control/server/process/privileges.hh"
#include "control/server/process/signals.hh"
#include "control/server/process/state_file.hh"
#include "control/server/server.hh"
#include "control/server/service_manager.hh"
#include "control/server/snapshots.hh"
#include "control/server/workers/resource_log.hh"
#include "control/server/workers/tls_service.hh"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace wirebird::agent {

/// A server from start to end. Its members are in order of construction.
class server {
 public:
  server(config::options options, std::function<config::command()> read_again)
      : options_(std::move(options)),
        read_again_(std::move(read_again)),
        log_(options_.log),
        snapshots_(first_snapshot(options_, keys_)),
        ports_file_(std::make_shared<ports_file>(options_.ports_file_dir)) {}

  void set_default_memory_store(std::int64_t bytes) { engine_.set_default_memory_store(bytes); }
  int run(bool tries_io_uring, const std::string& idle_notice);
  int fail(const std::string& why);

 private:
  // The start and the end, in server.cc.
  void shut_down();
  /// Stops the workers and their helpers, as far as they have been started. The destructors cannot
  /// do that, because running workers use the services and wait for each other.
  void stop_threads();
  /// returns: why not, or an empty text.
  std::string open_log();
  /// returns: why not, or an empty text.
  std::string open(const placement& placed);
  result<> open_control();
  result<> open_unix_socket();
  /// Only wirebird-control opens routes, so a server in a cluster is not ready before one has
  /// connected. Routes outlive control, so the server stays ready after that.
  void announce_readiness();
  void log_access();
  /// returns: a call of ports_file::write() that any thread may make.
  [[nodiscard]] std::function<std::string()> ports_file_writer();

  // The time between start and end, in server_running.cc.
  /// The operations that wirebird-control may request.
  server_orders orders();
  /// Sends a snapshot to the workers, and shows it to all services that describe the server.
  void publish(std::unique_ptr<worker::snapshot>, worker::order = {});
  void show_settings();
  void serve_accounts_and_engine();
  void set_mqtt_replicas(const config::options&, broker::options&) const;
  void follow_route_addresses();
  /// Workers read only the monotonic clock, so they need a snapshot after a step of the wall clock.
  void follow_wall_clock();
  /// returns: whether the server may go on.
  bool serve_ocsp();
  void enter_lame_duck();
  [[nodiscard]] bool is_leaving() const noexcept { return snapshots_.now().identity.ldm; }
  /// Logs the progress of lame duck mode. returns: whether it is finished.
  bool is_alone();
  /// Updates the record that `wirebird status` reads, and answers its probe.
  void show_state();
  /// returns: the exit code if the signal ends the server.
  std::optional<int> obey(int signal);
  /// One turn of the event loop. returns: likewise.
  std::optional<int> run_turn();
  int wait_for_the_end();

  // Reloads, in server_reload.cc.
  struct prepared_reload;
  void serve_reloads();
  void cancel_reloads();
  void report_confirmation(result<>);
  void report_reload(const reload_answer&, const result<>&);
  void begin_reload();
  result<> check_reload(prepared_reload&);
  result<> make_snapshot(prepared_reload&);
  void add_preparation(const std::shared_ptr<prepared_reload>&);
  void add_commit(const std::shared_ptr<prepared_reload>&);
  void commit_to_workers(prepared_reload&);
  void commit_to_services(prepared_reload&);
  /// Logs those that did not apply to the previous options.
  void warn_of_budget(std::vector<std::string> warnings);

  config::options options_;
  std::function<config::command()> read_again_;
  event_loop loop_;
  signals signals_{loop_};  // before any thread
  log log_;
  budget budget_;
  std::vector<std::string> budget_warnings_;  ///< about the current options
  privileges privileges_;
  service_manager manager_;
  jwt::server_keys keys_;
  snapshots snapshots_;
  state_file state_{snapshots_.now().identity.server_name, config::wirebird_version};
  int probe_rounds_left_ = 0;
  route_address_counter route_addresses_{loop_};
  bool is_reload_wanted_ = false;  // all requests during a reload share the next one
  step_sequence reload_steps_{loop_};
  reload_answer answer_reload_;
  bool is_committing_ = false;  // the snapshot is newer than options_
  waiting_reloads reloads_;
  bool is_ready_ = false;
  instant closing_at_ = never;  // end of a lame duck's grace period
  instant next_progress_line_{};
  std::shared_ptr<ports_file> ports_file_;
  socket_file socket_file_;
  control_link control_{loop_, log_};
  dhcp_sessions dhcp_{log_};
  transport transport_{log_};  // the port outlives the workers that use it
  cluster cluster_{log_};
  storage_engine engine_{loop_, options_, log_};
  worker_pool workers_{loop_, log_, control_.events()};
  account_service accounts_{loop_, log_, snapshots_, workers_, control_, engine_};
  ocsp_service ocsp_{loop_, log_};
  auth_service auth_service_{keys_, accounts_};  // ends before the workers that it wakes
  tls_service tls_service_;                      // likewise
  resource_log resources_{log_, workers_};
  refused_sources refused_sources_;
};

}  // namespace wirebird::agent
