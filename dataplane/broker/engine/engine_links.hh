#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace wirebird::broker {

class connection_index;
class engine_api;
class engine_session;
class publisher;
class server_table;
struct engine_gate;

/// Accepts and keeps one worker's connections from the storage engine. They do not depend on
/// wirebird-control. On the worker's thread.
class engine_links final : public stream::acceptor {
 public:
  struct collaborators {
    connection_index& by_id;
    const bool& is_shut_down;
    std::function<std::unique_ptr<engine_api>(engine_gate&)> make_api;
    std::function<std::unique_ptr<engine_session>(engine_links&, engine_gate&, stream::connection&,
                                                  instant)>
        make_session;
  };

  explicit engine_links(collaborators) noexcept;
  ~engine_links();
  engine_links(const engine_links&) = delete;
  engine_links& operator=(const engine_links&) = delete;

  /// At start. `gate` outlives the broker. returns: the acceptor for the engine's listener.
  [[nodiscard]] stream::acceptor& admit_by(engine_gate& gate) noexcept {
    gate_ = &gate;
    return *this;
  }
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;

  /// Closes the links when the disk has filled up or has room again. Once per iteration.
  void poll(instant now);
  void shutdown(instant now);
  /// Before the engine is stopped: asks it to confirm that it has read all messages so far.
  void request_confirmation(instant now);
  [[nodiscard]] bool awaits_confirmation() const noexcept;

  /// See engine_gate::is_starting.
  void hold_if_starting(publisher& client);
  /// Follows what the main thread has changed in the gate.
  void on_snapshot(instant now);

  // For the sessions.
  [[nodiscard]] engine_api& api() noexcept { return *api_; }
  [[nodiscard]] server_table& servers() noexcept { return *servers_; }
  void destroy(engine_session&);

 private:
  collaborators with_;
  engine_gate* gate_ = nullptr;
  std::unique_ptr<engine_api> api_;
  std::unique_ptr<server_table> servers_;
  std::vector<std::uint64_t> held_clients_;
  std::uint32_t reloads_ = 0;  ///< that the sessions have followed
  std::vector<std::unique_ptr<engine_session>> sessions_;
};

}  // namespace wirebird::broker
