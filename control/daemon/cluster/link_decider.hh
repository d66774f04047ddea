#pragma once

#include "control/daemon/plane/cluster_view.hh"
#include "control/registry/cluster_types.hh"
#include "protocol/plane/route_messages.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// What a link_decider can command. The calls do not call it back.
class link_actions {
 public:
  /// JSON of the INFO for connections that open from now on.
  virtual void set_info(protocol::link_kind, std::string_view json) = 0;
  /// returns: a number for dial() that no other attempt has.
  [[nodiscard]] virtual std::uint64_t next_dial() = 0;
  /// Ends with on_opened() or on_dial_failed(). If wirebird takes very long, on_opened() may still
  /// follow on_dial_failed().
  virtual void dial(const protocol::plane::dial_route&) = 0;
  /// Ends with on_resolved(). `is_configured`: comes before names that other servers sent.
  virtual void resolve(const std::string& host, bool is_configured) = 0;
  /// The link carries messages from now on. Like the next, it is repeated if it gets lost.
  virtual void register_link(const protocol::plane::register_route&) = 0;
  /// `error`: text of an -ERR line before the end; empty: none. Ends with on_closed().
  virtual void close_link(std::uint64_t link, std::string_view error, std::string_view reason) = 0;
  /// `lines`: whole lines of the protocol. A text that is too long for one command is dropped.
  virtual void send_lines(std::uint64_t link, std::string_view lines) = 0;
  virtual void set_client_urls(const protocol::plane::client_urls&) = 0;
  virtual void log(std::string_view text) = 0;

 protected:
  ~link_actions() = default;
};

struct opened_link {
  std::uint64_t id = 0;
  std::uint64_t dial = 0;  ///< 0: the peer dialled
  host_port address;       ///< of the peer's end
  std::string remote{};    ///< as in the dial
  bool is_configured = false;
  bool is_registered = false;  ///< by an earlier control, or by the worker itself
};

/// Decides which links of one kind this server has. A pure state machine: events and the time go
/// in, commands go out through link_actions. It hears each event once, also when wirebird repeats
/// its state; a control that has just started hears of the existing links as if they were new.
class link_decider {
 public:
  virtual ~link_decider() = default;

  /// Before other events, and after each reload. `settings`: the JSON of
  /// protocol/plane/settings.hh.
  virtual void configure(const std::string& settings, instant now) = 0;
  virtual void on_opened(const opened_link&, instant now) = 0;
  virtual void on_connect(std::uint64_t link, std::string_view json, instant now) = 0;
  virtual void on_info(std::uint64_t link, std::string_view json, instant now) = 0;
  virtual void on_closed(std::uint64_t link, std::string_view reason, instant now) = 0;
  virtual void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) = 0;
  /// The deciders of all kinds get each answer. `addresses`: empty if the lookup failed.
  virtual void on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                           instant now) = 0;
  /// wirebird has named every link that exists, so dialling may begin. Earlier calls of set_info()
  /// may be lost.
  virtual void on_state_end(instant now) = 0;
  /// This server is in lame duck mode.
  virtual void on_leaving() = 0;
  /// The routes, what their peers advertise or the cluster's name may have changed.
  virtual void on_routes(const cluster_view&, instant /*now*/) {}
  /// The peer of a registered route has sent an INFO, which may be about this kind of links.
  virtual void on_route_info(std::uint64_t /*route*/, std::string_view /*json*/, instant /*now*/) {}
  /// Does what is due. Called at next_time() or later, and after every event.
  virtual void on_time(instant now) = 0;
  [[nodiscard]] virtual instant next_time() const = 0;
  /// Adds its links, for the endpoints.
  virtual void show(cluster_view&) const = 0;
};

}  // namespace wirebird::control
