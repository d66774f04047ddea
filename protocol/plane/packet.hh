#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

/// Packets between wirebird and wirebird-control on a unix seqpacket socket, one message in each,
/// version 2:
///
///     type u16 | flags u16 | id u32 | fields: tag u16, reserved u16, length u32, bytes...
///
/// Integers are in the machine's byte order. messages.hh lists the messages and their fields.
///
/// Either process may be one release older than the other. A receiver skips fields that it does not
/// know and answers a type that it does not know with `unsupported`. A number of a type or a tag is
/// never given away again.
namespace wirebird::protocol::plane {

inline constexpr std::uint32_t link_version = 2;
/// The longest text of a route (64 KiB) and a short one beside it.
inline constexpr std::size_t packet_bytes_max = 80 * 1024;
/// Flag of an answer or an account_client: more of its text follows in another packet.
inline constexpr std::uint16_t flag_more = 1;

enum class message_type : std::uint16_t {
  hello = 1,
  ready = 2,
  heartbeat = 3,
  refresh = 4,
  keep_state = 5,
  unsupported = 6,
  close_connection = 7,
  taken = 8,
  capture = 9,
  refused = 10,
  watch = 11,
  resync = 12,
  opened = 13,
  closed = 14,
  slow_consumer = 15,
  configured = 16,
  lame_duck = 17,
  reload = 18,
  follow_routes = 19,
  route_texts = 20,
  dial_route = 21,
  register_route = 22,
  send_to_route = 23,
  close_route = 24,
  client_urls = 25,
  route_opened = 26,
  route_info = 27,
  route_connect = 28,
  route_closed = 29,
  dial_failed = 30,
  route_state_end = 31,
  leaving = 32,
  route_state_begin = 33,
  serve_requests = 34,
  account_client = 35,
  ending = 36,
  end_is_told = 37,
  log_line = 40,
  connect_client = 41,
  pass_gateway = 42,
  ask_to_leave = 43,
  lame_duck_began = 44,
  remote_connections = 45,
  // 46 is reserved.
  engine_silent = 50,
  list_subscriptions = 51,
  connect_catalogue = 52,
  route_confirmed = 55,
  publishers_stalled = 60,
  follow_clients = 70,
};

enum class field_tag : std::uint16_t {
  version = 1,
  number = 2,
  blob = 3,
  wanted = 4,
  address = 5,
  port = 6,
  seconds = 7,
  time = 8,
  route = 9,
  dial = 10,
  info = 11,
  connect = 12,
  reason = 13,
  error = 14,
  milliseconds = 15,
  configured_route = 16,
  needs_login = 17,
  peer_id = 18,
  peer_name = 19,
  has_headers = 20,
  // 21 is reserved.
  is_registered = 22,
  takes_back = 23,
  own_urls = 24,
  is_by_address = 25,
  link_kind = 26,
  remote = 27,
  terms = 28,
  knows_kinds = 29,
  user_token = 35,
  cluster = 40,
  own_websocket_urls = 50,
  other_websocket_urls = 51,
  epoch = 70,
  was_announced = 71,
  lookup_keys = 72,
  list_windows = 73,
  search = 74,
  account = 75,
};

/// Builds one packet.
class message_builder {
 public:
  explicit message_builder(message_type type, std::uint32_t id = 0, std::uint16_t flags = 0);
  void add(field_tag, std::uint64_t value);
  /// requires: the packet stays within packet_bytes_max.
  void add(field_tag, std::string_view bytes);
  [[nodiscard]] const std::string& bytes() const& noexcept { return bytes_; }
  [[nodiscard]] std::string bytes() && noexcept { return std::move(bytes_); }

 private:
  std::string bytes_;
};

/// A received packet; views into it.
class message_view {
 public:
  /// returns: nothing for a packet that is malformed: too short, too long, a field that ends
  /// outside it.
  [[nodiscard]] static std::optional<message_view> parse(std::span<const char> packet) noexcept;

  [[nodiscard]] std::uint16_t type() const noexcept { return type_; }
  [[nodiscard]] bool is(message_type wanted) const noexcept {
    return type_ == static_cast<std::uint16_t>(wanted);
  }
  [[nodiscard]] std::uint16_t flags() const noexcept { return flags_; }
  [[nodiscard]] std::uint32_t id() const noexcept { return id_; }
  /// The first field with this tag.
  [[nodiscard]] std::optional<std::string_view> bytes(field_tag) const noexcept;
  /// The same as a number. returns: nothing as well when it does not have 8 bytes.
  [[nodiscard]] std::optional<std::uint64_t> number(field_tag) const noexcept;

 private:
  std::uint16_t type_ = 0;
  std::uint16_t flags_ = 0;
  std::uint32_t id_ = 0;
  std::string_view fields_;
};

}  // namespace wirebird::protocol::plane
