#pragma once

#include "control/daemon/plane/discovery_view.hh"
#include "control/registry/types.hh"

#include <cstdint>
#include <functional>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

namespace wirebird::control {

/// Finds the other servers, and announces this one, in a child process, because the sandbox of
/// control forbids sockets and files. On the loop.
class finder {
 public:
  struct callbacks {
    /// The routes of all servers that are known now, perhaps with our own.
    std::function<void(const found_routes&)> on_found;
    std::function<void(std::string_view line)> on_log;
    /// The child has ended, and the sandbox allows no other one.
    std::function<void()> on_end;
  };

  /// Starts the child. requires: this process has one thread and is not in its sandbox yet.
  finder(boost::asio::io_context&, const discovery_settings&, callbacks);

  /// The server takes connections: registries may name it.
  void announce();
  /// To be called several times in a time to live, with the oldest heartbeat of all workers. An
  /// announcement is renewed only while that advances, so registries forget a server that hangs.
  void on_heartbeat(std::uint64_t oldest_ns);
  /// Registries forget this server now: it is in lame duck mode. The child does the same by itself
  /// when wirebird ends.
  void withdraw();
  /// The server is about to end, and as PID 1 it takes the child along. Calls back when all
  /// registries have answered or failed.
  void withdraw_for_end(std::function<void()> done);

  [[nodiscard]] const discovery_settings& settings() const noexcept { return settings_; }
  [[nodiscard]] const discovery_view& sources() const noexcept { return sources_; }

 private:
  void receive();
  void take(std::string_view packet);

  discovery_settings settings_;
  boost::asio::posix::stream_descriptor socket_;
  callbacks callbacks_;
  discovery_view sources_;
  std::function<void()> on_withdrawn_;
  bool is_announced_ = false;
  std::uint64_t heartbeat_ns_ = 0;
};

}  // namespace wirebird::control
