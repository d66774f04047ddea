#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/dialer.hh"
#include "dataplane/stream/filter_stage.hh"
#include "dataplane/stream/filter_table.hh"
#include "dataplane/tls/handshake.hh"
#include "dataplane/tls/surroundings.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::tls {

class tls_connection;
struct waiting_tag;

/// TLS for one listener of one worker, and for connections that are dialled under the same rules.
/// Without a context it passes connections on untouched. Handshakes wait here, in order, until the
/// queue to the helpers has room; those that have begun go first.
///
/// On the worker's thread; needs one flush() per iteration. The helpers stop before it ends.
class tls_stage final : public stream::filter_stage,
                        private stream::dial_user,
                        private stream::task {
 public:
  /// Both outlive this object.
  tls_stage(stream::acceptor& inside, surroundings&);
  ~tls_stage() override;

  /// New connections follow this context, which may be null. Its pins and names apply to existing
  /// ones, too, within the next iterations.
  void use(std::shared_ptr<const context>);
  [[nodiscard]] step_queue& steps() noexcept { return steps_; }
  /// returns: the user to give to the dialer, so that `inside` gets the connection after the
  /// handshake, or hears why it failed. `server_names`: at least one; see engine::shake_hands().
  /// `own`: replaces the stage's context for this dial, also in later reviews; null: it has none.
  [[nodiscard]] stream::dial_user& secure(std::uint64_t dial, std::vector<std::string> server_names,
                                          stream::dial_user& inside,
                                          std::shared_ptr<const context> own = nullptr);

  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  void flush() override;
  void shutdown(instant now) override;
  [[nodiscard]] std::size_t connections() const noexcept override { return open_; }
  /// None: the stages of a worker share those of their surroundings.
  void show_counters(counter_visitor&) const override {}

  [[nodiscard]] bool is_reviewing() const noexcept {
    return to_review_ > 0 && connections_.size() > 0;
  }

 private:
  friend class tls_connection;
  struct expected_dial {
    std::shared_ptr<const context> terms;
    std::vector<std::string> server_names;
    stream::dial_user* user;
    bool has_own_terms;
  };

  [[nodiscard]] stream::handler* on_dialled(std::uint64_t dial, stream::connection&,
                                            instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override;
  /// Takes back finished steps and reviews connections.
  void step(instant now) override;
  [[nodiscard]] tls_connection& add(stream::connection&);
  /// The connection has input for a step.
  void enqueue(tls_connection&);
  void flush_connections();
  void hand_over();

  stream::acceptor& inside_;
  surroundings& around_;
  std::shared_ptr<const context> context_;
  step_queue steps_;
  std::size_t queued_ = 0;     ///< steps with the helpers
  std::size_t begun_ = 0;      ///< handshakes between their first step and their end
  std::size_t open_ = 0;       ///< connections that have not ended
  std::size_t to_review_ = 0;  ///< one past the highest place that has not met context_
  intrusive_list<tls_connection, waiting_tag> first_steps_;
  intrusive_list<tls_connection, waiting_tag> later_steps_;
  std::map<std::uint64_t, expected_dial> dials_;
  stream::filter_table<tls_connection> connections_;
};

}  // namespace wirebird::tls
