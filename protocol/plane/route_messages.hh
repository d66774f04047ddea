#pragma once

#include "protocol/plane/packet.hh"
#include "protocol/route/link_kind.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

/// Messages about links to other servers: routes, leaf nodes and gateways. Their names date from
/// when there were only routes. wirebird-control decides which links there are; wirebird's workers
/// serve them. `route` is the connection's id, as the endpoints show it; `dial` is a number that
/// control chose for an attempt to connect, 0 for a link that the peer opened. INFO and CONNECT
/// travel as their JSON, without the verb and the line's end.
namespace wirebird::protocol::plane {

/// A line of a route; a route whose peer sends a longer INFO or CONNECT is closed.
inline constexpr std::size_t route_text_bytes_max = 64 * 1024;
inline constexpr std::size_t connect_bytes_max = 8 * 1024;
inline constexpr std::size_t reason_bytes_max = 256;
inline constexpr std::size_t address_bytes_max = 64;
inline constexpr std::size_t log_line_bytes_max = 1024;

// Orders of wirebird-control.

/// Control decides from now on. wirebird repeats the state: for each route `route_opened` and the
/// peer's last `route_info` and `route_connect`, then `route_state_end`. It does so again, without
/// being asked, when events were lost.
struct follow_routes {
  static constexpr message_type type = message_type::follow_routes;
  bool knows_kinds = false;  ///< without it, a server of 0.8.0 reports only routes
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::knows_kinds, self.knows_kinds);
  }
};

/// What routes that peers open get first, from now on.
struct route_texts {
  static constexpr message_type type = message_type::route_texts;
  std::string_view info{};
  link_kind kind = link_kind::route;
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::info, self.info, route_text_bytes_max);
    of.may_have(field_tag::link_kind, self.kind);
  }
};

/// Connects to a peer and sends CONNECT and the INFO of `route_texts`. Answered by `route_opened`
/// or `dial_failed`. wirebird adds user and password to CONNECT: those of the configured route,
/// else those of the cluster where `needs_login`.
struct dial_route {
  static constexpr message_type type = message_type::dial_route;
  std::uint64_t dial = 0;
  std::string_view address{};  ///< IPv4 or IPv6; control has resolved names
  std::uint16_t port = 0;
  std::uint32_t timeout_ms = 0;        ///< 0: 1 s
  std::uint32_t configured_route = 0;  ///< from 1, in the order of the URLs; 0: from gossip
  bool needs_login = false;            ///< the gossip says that the peer asks for a password
  std::string_view connect{};          ///< CONNECT without user and password
  // For TLS. wirebird sets these two, but keeps control's name for a route that is not configured.
  std::string_view server_name{};  ///< that the peer's certificate must have; empty: `address`
  bool is_by_address = false;      ///< `address` will do, too
  link_kind kind = link_kind::route;
  /// The remote of leaf nodes, or the gateway, that has the URLs. For a data connection, the server
  /// id that the peer must have.
  std::string_view remote{};
  std::string_view target{};  ///< `host:port` of the peer, if `address` is that of an HTTP proxy
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::dial, self.dial);
    of.needs(field_tag::address, self.address, address_bytes_max);
    of.needs(field_tag::port, self.port);
    of.may_have(field_tag::milliseconds, self.timeout_ms);
    of.may_have(field_tag::configured_route, self.configured_route);
    of.may_have(field_tag::needs_login, self.needs_login);
    of.needs(field_tag::connect, self.connect, route_text_bytes_max);
    of.may_have(field_tag::peer_name, self.server_name, reason_bytes_max);
    of.may_have(field_tag::is_by_address, self.is_by_address);
    of.may_have(field_tag::peer_id, self.target, 2 * reason_bytes_max);
    of.may_have(field_tag::link_kind, self.kind);
    of.may_have(field_tag::remote, self.remote, reason_bytes_max);
  }
};

/// The route belongs to the cluster: it gets this server's interest, and its own counts.
struct register_route {
  static constexpr message_type type = message_type::register_route;
  std::uint64_t route = 0;
  std::string_view peer_id{};
  std::string_view peer_name{};
  bool has_headers = false;   ///< the peer takes HMSG
  bool takes_back = false;    ///< and a message that it sent itself (`echo` of its CONNECT)
  std::string_view terms{};   ///< what else the link's kind has to know
  std::uint64_t data_of = 0;  ///< only from the main thread: the route of a data connection
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.needs(field_tag::peer_id, self.peer_id, reason_bytes_max);
    of.may_have(field_tag::peer_name, self.peer_name, reason_bytes_max);
    of.may_have(field_tag::has_headers, self.has_headers);
    of.may_have(field_tag::takes_back, self.takes_back);
    of.may_have(field_tag::number, self.data_of);
    of.may_have(field_tag::terms, self.terms, route_text_bytes_max);
  }
};

/// Sends another INFO to a route: gossip, or lame duck.
struct send_to_route {
  static constexpr message_type type = message_type::send_to_route;
  std::uint64_t route = 0;
  std::string_view text{};  ///< whole lines, with verb and end
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.needs(field_tag::blob, self.text, route_text_bytes_max);
  }
};

struct close_route {
  static constexpr message_type type = message_type::close_route;
  std::uint64_t route = 0;
  std::string_view error{};   ///< text of the -ERR line before the end; empty: no such line
  std::string_view reason{};  ///< for log and pages
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.may_have(field_tag::error, self.error, reason_bytes_max);
    of.may_have(field_tag::reason, self.reason, reason_bytes_max);
  }
};

/// What clients learn of the cluster, each `host:port` with a line feed behind it. INFO has
/// `connect_urls` while there are others: first our own, then theirs; in lame duck theirs alone.
/// Connected clients hear of a change at once.
struct client_urls {
  static constexpr message_type type = message_type::client_urls;
  static constexpr std::size_t others_bytes_max = 31 * 1024;  ///< all four lists fit one packet
  std::string_view own{};
  std::string_view others{};
  std::string_view cluster{};        ///< its name
  std::string_view own_websocket{};  ///< this and the next: the same for WebSocket clients
  std::string_view others_websocket{};
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::own_urls, self.own, connect_bytes_max);
    of.may_have(field_tag::blob, self.others, others_bytes_max);
    of.may_have(field_tag::cluster, self.cluster, reason_bytes_max);
    of.may_have(field_tag::own_websocket_urls, self.own_websocket, connect_bytes_max);
    of.may_have(field_tag::other_websocket_urls, self.others_websocket, others_bytes_max);
  }
};

/// What people should know of the cluster, for the log.
struct log_line {
  static constexpr message_type type = message_type::log_line;
  std::string_view text{};
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::blob, self.text, log_line_bytes_max);
  }
};

// Events of wirebird.

struct route_opened {
  static constexpr message_type type = message_type::route_opened;
  std::uint64_t route = 0;
  std::uint64_t dial = 0;
  std::string_view address{};  ///< of the peer's end of the connection, as the next
  std::uint16_t port = 0;
  std::uint32_t configured_route = 0;  ///< as in dial_route
  bool is_registered = false;          ///< in a repetition of the state, or by the worker itself
  link_kind kind = link_kind::route;
  std::string_view remote{};  ///< as in dial_route
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.may_have(field_tag::dial, self.dial);
    of.may_have(field_tag::address, self.address, address_bytes_max);
    of.may_have(field_tag::port, self.port);
    of.may_have(field_tag::configured_route, self.configured_route);
    of.may_have(field_tag::is_registered, self.is_registered);
    of.may_have(field_tag::link_kind, self.kind);
    of.may_have(field_tag::remote, self.remote, reason_bytes_max);
  }
};

/// The peer has sent INFO. After the first one the route stands still until `register_route` or
/// `close_route`.
struct route_info {
  static constexpr message_type type = message_type::route_info;
  std::uint64_t route = 0;
  std::string_view info{};
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.needs(field_tag::info, self.info, route_text_bytes_max);
  }
};

/// The peer has sent CONNECT, with the right password where one is needed.
struct route_connect {
  static constexpr message_type type = message_type::route_connect;
  std::uint64_t route = 0;
  std::string_view connect{};  ///< without `pass`
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.needs(field_tag::connect, self.connect, connect_bytes_max);
  }
};

/// Both ends of a connection with FLOW have registered it. Only the main thread gets this event.
struct route_confirmed {
  static constexpr message_type type = message_type::route_confirmed;
  std::uint64_t route = 0;

  static void fields(auto& self, auto& of) { of.needs(field_tag::route, self.route); }
};

struct route_closed {
  static constexpr message_type type = message_type::route_closed;
  std::uint64_t route = 0;
  std::uint64_t dial = 0;
  std::string_view reason{};
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::route, self.route);
    of.may_have(field_tag::dial, self.dial);
    of.may_have(field_tag::reason, self.reason, reason_bytes_max);
  }
};

struct dial_failed {
  static constexpr message_type type = message_type::dial_failed;
  std::uint64_t dial = 0;
  std::string_view reason{};
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::dial, self.dial);
    of.may_have(field_tag::reason, self.reason, reason_bytes_max);
  }
};

/// A repetition of the state begins.
struct route_state_begin {
  static constexpr message_type type = message_type::route_state_begin;
  static void fields(auto&, auto&) {}
};

/// The repetition of the state is complete: a route that it did not name is gone.
struct route_state_end {
  static constexpr message_type type = message_type::route_state_end;
  static void fields(auto&, auto&) {}
};

/// Lame duck has begun; peers are to hear of it.
struct leaving {
  static constexpr message_type type = message_type::leaving;
  static void fields(auto&, auto&) {}
};

}  // namespace wirebird::protocol::plane
