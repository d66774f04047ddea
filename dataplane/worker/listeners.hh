#pragma once

#include "dataplane/base/counter_visitor.hh"
#include "dataplane/base/worker_loads.hh"
#include "dataplane/stream/filter_stage.hh"
#include "protocol/route/link_kind.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace wirebird::worker {

/// The kinds of connections that a server accepts.
enum class listener_kind : std::uint8_t {
  client,
  monitoring,
  route,
  websocket,
  leaf,
  gateway,
  mqtt,
  engine,
  unix_socket
};
inline constexpr std::size_t listener_kinds = 9;

[[nodiscard]] constexpr listener_kind listener_of(protocol::link_kind kind) noexcept {
  constexpr std::array all{listener_kind::route, listener_kind::leaf, listener_kind::gateway};
  return all[index_of(kind)];
}

[[nodiscard]] constexpr connection_role role_of(listener_kind kind) noexcept {
  switch (kind) {
    case listener_kind::monitoring: return connection_role::monitoring;
    case listener_kind::route: return connection_role::route;
    case listener_kind::leaf: return connection_role::leaf;
    case listener_kind::gateway: return connection_role::gateway;
    default: return connection_role::client;
  }
}

/// A worker's listeners by kind: the acceptor that gets the connections, and the filter stages in
/// front of it. On the worker's thread once it runs.
class listener_set {
 public:
  /// Passes connections of this kind to `user`, which outlives this object. At start.
  void open(listener_kind kind, stream::acceptor& user) noexcept { outermost(kind) = &user; }
  /// Puts a filter stage in front of the acceptor of this kind. At start.
  void put_in_front(listener_kind, std::unique_ptr<stream::filter_stage>);

  /// Takes a stage that only dialled connections pass. At start.
  void keep(std::unique_ptr<stream::filter_stage> stage) { stages_.push_back(std::move(stage)); }

  /// The outermost stage, which gets each connection first. requires: open().
  [[nodiscard]] stream::acceptor& of(listener_kind kind) const noexcept {
    return *outermost_[static_cast<std::size_t>(kind)];
  }
  /// The TCP port on which the worker's own stack listens for this kind; 0: none.
  [[nodiscard]] std::uint16_t& port(listener_kind kind) noexcept {
    return ports_[static_cast<std::size_t>(kind)];
  }

  void flush();
  void shutdown(instant now);
  /// Whether no stage has a connection.
  [[nodiscard]] bool are_empty() const noexcept;
  void show_counters(counter_visitor&) const;

 private:
  [[nodiscard]] stream::acceptor*& outermost(listener_kind kind) noexcept {
    return outermost_[static_cast<std::size_t>(kind)];
  }

  std::array<stream::acceptor*, listener_kinds> outermost_{};
  std::array<std::uint16_t, listener_kinds> ports_{};
  std::vector<std::unique_ptr<stream::filter_stage>> stages_;
};

}  // namespace wirebird::worker
