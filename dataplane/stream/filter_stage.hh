#pragma once

#include "dataplane/base/counter_visitor.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::stream {

/// Receives the connections that a stage has closed for a fault of the peer.
class refusal_sink {
 public:
  /// Called on the worker's thread; must not wait.
  virtual void on_refused(const endpoint& remote, std::string_view why) noexcept = 0;

 protected:
  ~refusal_sink() = default;
};

/// Stands in front of an acceptor: each connection gets a filter, and passes on to the acceptor
/// when the filter lets it (a PROXY header has come, a TLS handshake is done). Owns its filters. On
/// the worker's thread.
class filter_stage : public acceptor {
 public:
  filter_stage() = default;
  filter_stage(const filter_stage&) = delete;
  filter_stage& operator=(const filter_stage&) = delete;
  virtual ~filter_stage() = default;

  /// Once an iteration: frees filters whose connections have ended.
  virtual void flush() = 0;
  /// Closes connections that have not passed yet.
  virtual void shutdown(instant now) = 0;
  /// Connections that have not ended.
  [[nodiscard]] virtual std::size_t connections() const noexcept = 0;
  virtual void show_counters(counter_visitor&) const = 0;
};

}  // namespace wirebird::stream
