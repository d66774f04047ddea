#pragma once

#include "dataplane/broker/types/events.hh"
#include "dataplane/tls/surroundings.hh"
#include "dataplane/worker/listeners.hh"

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::tls {
class context;
class tls_stage;
}  // namespace wirebird::tls

namespace wirebird::worker {

/// By listener_kind; null: that kind has no TLS.
using tls_contexts = std::array<std::shared_ptr<const tls::context>, listener_kinds>;
/// The contexts of the remotes that have a `tls` block of their own (plane::dial_route::remote).
using remote_contexts =
    std::map<std::pair<protocol::link_kind, std::string>, std::shared_ptr<const tls::context>>;

/// returns: the name in remote_contexts of the proxy through which this remote is dialled.
[[nodiscard]] inline std::string proxy_of_remote(std::string_view remote) {
  return std::string(remote) + " proxy";
}

/// The TLS of one worker. Each listener has its stage from the start, since a reload can turn TLS
/// on. On the worker's thread once it runs.
class tls_stages final : private tls::failure_sink {
 public:
  /// All outlive this object.
  tls_stages(arena& memory, timer_wheel& timers, stream::scheduler& tasks,
             broker::event_sink& log) noexcept
      : log_(log), around_{memory, timers, tasks, *this} {}

  /// Makes the stage of this kind, which `listeners` then owns. At start.
  void put_in_front(listener_set& listeners, listener_kind);
  void use(const tls_contexts&, std::size_t heap_bytes_max);
  void use(const remote_contexts& contexts) { remotes_ = contexts; }
  /// Whether some connection has not been checked against the last contexts yet.
  [[nodiscard]] bool is_reviewing() const noexcept;
  /// returns: the remote's own context; null if it has none.
  [[nodiscard]] std::shared_ptr<const tls::context> of_remote(protocol::link_kind,
                                                              std::string_view remote) const;

  /// requires: put_in_front() for this kind.
  [[nodiscard]] tls::tls_stage& of(listener_kind kind) const noexcept {
    return *stages_[static_cast<std::size_t>(kind)];
  }
  /// With null for each kind that has none.
  [[nodiscard]] std::span<tls::tls_stage* const> all() const noexcept { return stages_; }
  [[nodiscard]] const tls::counters& counts() const noexcept { return around_.counts; }

 private:
  void on_tls_failure(const endpoint& remote, std::string_view why) noexcept override;

  broker::event_sink& log_;
  tls::surroundings around_;
  std::array<tls::tls_stage*, listener_kinds> stages_{};
  remote_contexts remotes_;
};

}  // namespace wirebird::worker
