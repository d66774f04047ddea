#pragma once

#include "protocol/plane/fields.hh"
#include "protocol/plane/packet.hh"
#include "protocol/plane/route_messages.hh"
#include "protocol/plane/subscription_list.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

/// Every message between wirebird and wirebird-control. Each is a plain struct that names its
/// fields; `encode` makes a packet of one, `decode` turns a packet into a variant, once.
/// A new message is a struct here or in route_messages.hh and a place in one of the two variants.
namespace wirebird::protocol::plane {

/// What keep_state may carry.
inline constexpr std::size_t state_bytes_max = 16 * 1024;
/// The text of an answer in all its packets, of an event in its one; longer ones are cut.
inline constexpr std::size_t answer_bytes_max = 128 * 1024;
inline constexpr std::size_t event_text_bytes_max = 4 * 1024;
/// Of a long answer, in one packet; a control of the last release reads 32 KiB.
inline constexpr std::size_t answer_piece_bytes = 31 * 1024;

// ---- wirebird-control says:

/// Pages are served from now on.
struct ready {
  static constexpr message_type type = message_type::ready;
  static void fields(auto&, auto&) {}
};

/// Several times a second.
struct heartbeat {
  static constexpr message_type type = message_type::heartbeat;
  static void fields(auto&, auto&) {}
};

/// Workers bring the shared memory up to date and write `number` there when they have.
struct refresh {
  static constexpr message_type type = message_type::refresh;
  std::uint64_t number = 0;
  std::uint64_t wanted = 0;  ///< besides counters and rows of connections: bits named below
  /// Public keys, without separators, of the accounts that the section account_details is to have.
  std::string_view accounts{};
  std::string_view lookups{};  ///< the bytes of an array of lookup_key
  static constexpr std::size_t key_bytes = 56;
  static constexpr std::size_t accounts_max = 512;
  static constexpr std::size_t lookups_max = 4096;
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::number, self.number);
    of.may_have(field_tag::wanted, self.wanted);
    of.may_have(field_tag::blob, self.accounts, accounts_max * key_bytes);
    of.may_have(field_tag::lookup_keys, self.lookups, lookups_max * sizeof(std::uint64_t));
  }
};

// The bits 1 and 32 are reserved.
/// What the transport knows of each connection's path, and the section open_tokens.
inline constexpr std::uint64_t wanted_paths = 2;
/// Rows of connections are not needed.
inline constexpr std::uint64_t wanted_no_rows = 4;
/// Figures of the match cache.
inline constexpr std::uint64_t wanted_cache = 8;
/// Rows of accounts.
inline constexpr std::uint64_t wanted_accounts = 16;
/// The addresses, routes and neighbours of our own stack.
inline constexpr std::uint64_t wanted_network = 64;
/// Of a worker's clients, only those with the `first_rows` lowest IDs need rows.
inline constexpr std::uint64_t wanted_first_rows = 128;

/// The next control gets this in its hello.
struct keep_state {
  static constexpr message_type type = message_type::keep_state;
  std::string_view state{};
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::blob, self.state, state_bytes_max);
  }
};

/// Closes a client's connection. Answered by `taken`.
struct close_connection {
  static constexpr message_type type = message_type::close_connection;
  std::uint64_t client = 0;
  static void fields(auto& self, auto& of) { of.needs(field_tag::number, self.client); }
};

/// Sends one client an INFO with `ldm`, so that it moves to another server. Answered by `taken`.
struct ask_to_leave {
  static constexpr message_type type = message_type::ask_to_leave;
  std::uint64_t client = 0;
  static void fields(auto& self, auto& of) { of.needs(field_tag::number, self.client); }
};

/// The number of clients that accounts have on the other servers of the cluster.
struct remote_connections {
  static constexpr message_type type = message_type::remote_connections;
  struct entry {
    std::uint32_t account_id;
    std::uint32_t clients;
  };
  static constexpr std::size_t entries_max = 4096;

  std::string_view entries{};  ///< the bytes of an array of `entry`
  bool of_leaf_nodes = false;  ///< only for a wirebird whose directory has `max_leafnodes`
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::blob, self.entries, entries_max * sizeof(entry));
    of.may_have(field_tag::link_kind, self.of_leaf_nodes);
  }
};

/// Writes frames to a file. Answered by `taken` with the file's path, or `refused`.
struct capture {
  static constexpr message_type type = message_type::capture;
  std::string_view address{};  ///< of either end; empty: any
  std::uint16_t port = 0;      ///< of either end; 0: any
  std::uint64_t frames = 0;    ///< at most; 0: as many as there is room for
  std::uint64_t seconds = 0;
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::address, self.address, address_bytes_max);
    of.may_have(field_tag::port, self.port);
    of.may_have(field_tag::number, self.frames);
    of.may_have(field_tag::seconds, self.seconds);
  }
};

/// Control answers requests to this server ($SYS): a worker gives it a connection to the broker,
/// where it is a client of the system account, and another one whenever that ends.
struct serve_requests {
  static constexpr message_type type = message_type::serve_requests;
  static void fields(auto&, auto&) {}
};

/// A worker gives control one connection where it is an ordinary client, which has to log in.
/// Ignored unless the catalogue of services is configured.
struct connect_client {
  static constexpr message_type type = message_type::connect_client;
  static void fields(auto&, auto&) {}
};

/// A worker gives control one connection in this account, which needs no login and may only ask
/// services for their statistics. Ignored unless the catalogue of services is configured.
struct connect_catalogue {
  static constexpr message_type type = message_type::connect_catalogue;
  std::uint32_t account_id = 0;
  static void fields(auto& self, auto& of) { of.may_have(field_tag::account, self.account_id); }
};

/// Control gets the listening socket of the HTTP gateway, if there is one. It is not among those of
/// hello, at which control serves monitoring pages.
struct pass_gateway {
  static constexpr message_type type = message_type::pass_gateway;
  static void fields(auto&, auto&) {}
};

/// The system account knows that this server ends: see ending.
struct end_is_told {
  static constexpr message_type type = message_type::end_is_told;
  static void fields(auto&, auto&) {}
};

/// The storage engine has not answered a request. wirebird finds out whether it hangs.
struct engine_silent {
  static constexpr message_type type = message_type::engine_silent;
  static void fields(auto&, auto&) {}
};

/// Events are wanted from now on.
struct watch {
  static constexpr message_type type = message_type::watch;
  bool follows_clients = false;  ///< account_client events wait for follow_clients
  static void fields(auto& self, auto& of) { of.may_have(field_tag::wanted, self.follows_clients); }
};

/// Control has a new connection to the broker, and wants all unconfirmed account_client events.
/// It confirms each on that connection, with `INFO {"client_id":NUMBER}` behind the message.
struct follow_clients {
  static constexpr message_type type = message_type::follow_clients;
  std::uint64_t epoch = 0;  ///< numbers the connections of one control
  static void fields(auto& self, auto& of) { of.needs(field_tag::epoch, self.epoch); }
};

/// Lets the clients go and ends. Answered by `taken` or `refused`.
struct lame_duck {
  static constexpr message_type type = message_type::lame_duck;
  static void fields(auto&, auto&) {}
};

/// Reads the configuration anew. Answered when that is done.
struct reload {
  static constexpr message_type type = message_type::reload;
  static void fields(auto&, auto&) {}
};

// ---- wirebird says:

/// What a socket is for that wirebird passes on: the first letter of its packet.
inline constexpr char connection_of_http_client = '+';
inline constexpr char connection_to_broker = '$';
inline constexpr char connection_as_client = 'c';
inline constexpr char listener_of_gateway = 'g';
inline constexpr char connection_of_catalogue = 'a';  ///< the account's id follows in digits
/// A message of this size fits into the smallest arena, so every broker accepts it from control.
inline constexpr std::uint32_t broker_message_bytes_max = 2 * 1024 * 1024;

/// The first message. Descriptors with it: the shared memory; a seqpacket socket that gives a
/// connection with each packet; listening sockets to serve pages at, a unix one for operators.
struct hello {
  static constexpr message_type type = message_type::hello;
  std::uint32_t version = link_version;
  std::string_view state{};  ///< what the control before this one kept
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::version, self.version);
    of.may_have(field_tag::blob, self.state, state_bytes_max);
  }
};

/// The order with this packet's id is on its way.
struct taken {
  static constexpr message_type type = message_type::taken;
  std::string_view text{};
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::blob, self.text, packet_bytes_max);
  }
};

/// The order with this packet's id is not carried out.
struct refused {
  static constexpr message_type type = message_type::refused;
  std::string_view text{};  ///< why
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::blob, self.text, packet_bytes_max);
  }
};

/// Events are missing here: read the memory for what is true now.
struct resync {
  static constexpr message_type type = message_type::resync;
  std::uint64_t lost = 0;     ///< as far as is known
  std::uint64_t time_ns = 0;  ///< of the monotonic clock, as in all events
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::number, self.lost);
    of.may_have(field_tag::time, self.time_ns);
  }
};

/// What events about one client say.
struct client_event {
  std::uint64_t client = 0;
  std::uint64_t time_ns = 0;
  std::string_view address{};  ///< of the client's end, as the next
  std::uint64_t port = 0;
  std::string_view reason{};  ///< why it was closed
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::number, self.client);
    of.may_have(field_tag::time, self.time_ns);
    of.may_have(field_tag::address, self.address, address_bytes_max);
    of.may_have(field_tag::port, self.port);
    of.may_have(field_tag::blob, self.reason, event_text_bytes_max);
  }
};
struct opened : client_event {
  static constexpr message_type type = message_type::opened;
};
struct closed : client_event {
  static constexpr message_type type = message_type::closed;
};
struct slow_consumer : client_event {
  static constexpr message_type type = message_type::slow_consumer;
};
/// Publishers wait for this connection. The event is repeated every 10 s while that lasts.
struct publishers_stalled : client_event {
  static constexpr message_type type = message_type::publishers_stalled;
  std::string_view name{};
  std::uint64_t milliseconds = 0;
  static void fields(auto& self, auto& of) {
    client_event::fields(self, of);
    of.may_have(field_tag::peer_name, self.name, event_text_bytes_max);
    of.may_have(field_tag::milliseconds, self.milliseconds);
  }
};

/// A client has logged in to an account or left it, or a login has failed.
struct account_client {
  static constexpr message_type type = message_type::account_client;
  std::string_view row{};      ///< a connection_row, which grows at its end
  std::string_view token{};    ///< the JSON object of user_tokens.hh; may be empty
  std::uint64_t number = 0;    ///< counts these events from 1; 0: it needs no confirmation
  std::uint64_t epoch = 0;     ///< of the follow_clients that it answers
  bool was_announced = false;  ///< the client has had a CONNECT event
  static void fields(auto& self, auto& of) {
    of.needs(field_tag::blob, self.row, event_text_bytes_max);
    of.may_have(field_tag::user_token, self.token, answer_piece_bytes);
    of.may_have(field_tag::number, self.number);
    of.may_have(field_tag::epoch, self.epoch);
    of.may_have(field_tag::was_announced, self.was_announced);
  }
};

/// All workers use another configuration.
struct configured {
  static constexpr message_type type = message_type::configured;
  std::uint64_t time_ns = 0;
  std::string_view changes{};  ///< lines
  static void fields(auto& self, auto& of) {
    of.may_have(field_tag::time, self.time_ns);
    of.may_have(field_tag::blob, self.changes, event_text_bytes_max);
  }
};

/// The server has entered lame duck mode.
struct lame_duck_began {
  static constexpr message_type type = message_type::lame_duck_began;
  static void fields(auto&, auto&) {}
};

/// The server is about to end, and waits a moment for end_is_told. Only for a control that serves
/// requests.
struct ending {
  static constexpr message_type type = message_type::ending;
  static void fields(auto&, auto&) {}
};

// ---- either says:

/// The packet with this one's id had a type that is not known here.
struct unsupported {
  static constexpr message_type type = message_type::unsupported;
  std::uint64_t what = 0;
  static void fields(auto& self, auto& of) { of.may_have(field_tag::number, self.what); }
};

// ---- coding:

/// A message of a known type whose fields are missing or out of range.
struct malformed {};
/// A message of a type that the receiver does not expect.
struct unknown {
  std::uint16_t type = 0;
};

using from_control =
    std::variant<malformed, unknown, unsupported, ready, heartbeat, refresh, keep_state, watch,
                 close_connection, capture, lame_duck, reload, follow_routes, route_texts,
                 dial_route, register_route, send_to_route, close_route, client_urls, log_line,
                 serve_requests, end_is_told, connect_client, pass_gateway, ask_to_leave,
                 remote_connections, follow_clients, engine_silent, list_subscriptions,
                 connect_catalogue>;
using from_wirebird =
    std::variant<malformed, unknown, unsupported, hello, taken, refused, resync, opened, closed,
                 slow_consumer, configured, account_client, route_opened, route_info, route_connect,
                 route_closed, dial_failed, route_state_begin, route_state_end, leaving, ending,
                 lame_duck_began, publishers_stalled>;

/// Packets of other messages decode to `unknown`.
template <typename Message>
[[nodiscard]] std::string encode(const Message& message, std::uint32_t id = 0,
                                 std::uint16_t flags = 0) {
  message_builder made(Message::type, id, flags);
  field_writer fields(made);
  Message::fields(message, fields);
  return std::move(made).bytes();
}

/// Texts in the result are views into the packet. `Messages`: a variant whose first two
/// alternatives are malformed and unknown.
template <typename Messages>
[[nodiscard]] Messages decode(const message_view& packet) noexcept {
  Messages found = unknown{packet.type()};
  const auto try_as = [&]<typename Message>(std::in_place_type_t<Message>) {
    if (!packet.is(Message::type)) return false;
    Message made;
    field_reader fields(packet);
    Message::fields(made, fields);
    if (fields.is_valid())
      found = made;
    else
      found = malformed{};
    return true;
  };
  const auto try_all = [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    static_cast<void>(
        (try_as(std::in_place_type<std::variant_alternative_t<Index + 2, Messages>>) || ...));
  };
  try_all(std::make_index_sequence<std::variant_size_v<Messages> - 2>());
  return found;
}

/// A visitor made of lambdas.
template <typename... Functions>
struct overloaded : Functions... {
  using Functions::operator()...;
};

}  // namespace wirebird::protocol::plane
