#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/engine/commit/statistics.hh"
#include "dataplane/stream/connection.hh"

#include <memory>
#include <vector>

namespace wirebird::broker {
class engine_port;
}

namespace wirebird::engine {

class engine_api;
class engine_session;
class output_hold;
class server_table;
struct engine_gate;
struct single_replica_list;

/// Accepts and keeps one worker's connections from the storage engine. They do not depend on
/// wirebird-control. On the worker's thread.
class engine_links final : public stream::acceptor {
 public:
  /// Both outlive this object.
  engine_links(broker::engine_port&, timer_wheel&) noexcept;
  ~engine_links();

  /// At start. `gate` outlives the worker. returns: the acceptor for the engine's listener.
  [[nodiscard]] stream::acceptor& admit_by(engine_gate& gate) noexcept;
  /// Takes the socket of group commit to a new keeper.
  void attach_keeper(stream::connection&, instant now);
  /// Closes the links when the disk has filled up or has room again, and serves group commit. Once
  /// per iteration.
  void poll(instant now) {
    if (!sessions_.empty()) serve_sessions(now);
  }
  /// Follows what the main thread has changed in the gate. After broker::apply().
  void on_snapshot(instant now);
  /// Before the engine is stopped: asks it to confirm that it has read all messages so far.
  void request_confirmation(instant now);
  /// Also while a message of the engine waits for the disk.
  [[nodiscard]] bool awaits_confirmation() const noexcept;
  [[nodiscard]] const commit_statistics& commits() const noexcept { return commits_; }

  // For the sessions.
  [[nodiscard]] engine_gate& gate() noexcept { return *gate_; }
  [[nodiscard]] engine_api& api() noexcept { return *api_; }
  [[nodiscard]] server_table& servers() noexcept { return *servers_; }
  /// returns: null without group commit.
  [[nodiscard]] output_hold* hold();
  /// That of the gate at the last snapshot.
  [[nodiscard]] const std::shared_ptr<const single_replica_list>& single_replicas() const noexcept {
    return single_replicas_;
  }
  void destroy(engine_session&);
  broker::engine_port& port;
  timer_wheel& timers;

 private:
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void serve_sessions(instant now);

  engine_gate* gate_ = nullptr;
  commit_statistics commits_;
  std::unique_ptr<output_hold> hold_;
  std::unique_ptr<engine_api> api_;
  std::unique_ptr<server_table> servers_;
  std::shared_ptr<const single_replica_list> single_replicas_;
  std::uint32_t reloads_ = 0;  ///< that the sessions have followed
  std::vector<std::unique_ptr<engine_session>> sessions_;
};

}  // namespace wirebird::engine
