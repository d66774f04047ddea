#include "dataplane/worker/route_channel.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/types/leaf_rules.hh"
#include "dataplane/proxy/tunnel_stage.hh"
#include "dataplane/tls/tls_stage.hh"
#include "dataplane/websocket/dial_stage.hh"
#include "dataplane/worker/limits.hh"
#include "protocol/plane/messages.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::worker {

namespace {

namespace plane = protocol::plane;

constexpr duration dial_timeout = std::chrono::seconds(1);

bool put(crossing::byte_ring& ring, std::string_view packet) noexcept {
  const mutable_bytes room = ring.reserve(packet.size());
  if (room.empty()) return false;
  std::memcpy(room.data(), packet.data(), packet.size());
  ring.commit();
  ring.publish();
  return true;
}

/// returns: the names of which the certificate of a dialled peer must have one.
std::vector<std::string> accepted_names(const plane::dial_route& order) {
  std::vector<std::string> names;
  for (std::string_view rest = order.server_name; !rest.empty();) {
    names.emplace_back(rest.substr(0, rest.find(' ')));
    rest.remove_prefix(std::min(names.back().size() + 1, rest.size()));
  }
  if (names.empty() || order.is_by_address) names.emplace_back(order.address);
  return names;
}

upgrade::request_terms request_of(const plane::dial_route& order,
                                  const broker::leaf_remote& remote) {
  const bool is_listed =
      order.configured_route > 0 && order.configured_route <= remote.paths.size();
  const bool is_named = !order.server_name.empty() && !order.is_by_address;
  std::string host = is_named ? accepted_names(order).front() : std::string(order.address);
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return {.host = host + ":" + std::to_string(order.port),
          .path = remote.paths[is_listed ? order.configured_route - 1 : 0],
          .asks_for_no_masking = remote.asks_for_no_masking,
          .asks_for_compression = remote.asks_for_deflate};
}

/// returns: a dial through a proxy as TLS and WebSocket see it: with the host and port of the hub.
plane::dial_route behind_proxy(plane::dial_route order) {
  const protocol::authority hub = protocol::split_authority(order.target);
  const std::string_view digits = hub.port.value_or("");
  std::from_chars(digits.data(), digits.data() + digits.size(), order.port);
  order.address = hub.host;
  return order;
}

/// Carries out one order.
struct order_visitor {
  broker::broker& hosts;
  stream::dialer* dialer;
  tls_stages& stages;
  websocket::dial_stage* upgrades;
  proxy::tunnel_stage* tunnels;
  instant now;

  /// returns: what gets the TCP connection of a dial, and passes it on to `inside`.
  [[nodiscard]] stream::dial_user& secured(const plane::dial_route& order,
                                           stream::dial_user& inside) const {
    return stages.of(listener_of(order.kind))
        .secure(order.dial, accepted_names(order), inside,
                stages.of_remote(order.kind, order.remote));
  }
  /// The same for a leaf connection, whose hub may greet before TLS.
  [[nodiscard]] stream::dial_user& towards_hub(const plane::dial_route& order,
                                               const broker::leaf_remote& remote,
                                               stream::dial_user& leaves) const {
    if (remote.is_websocket) {
      stream::dial_user& plain = upgrades->wrap(order.dial, request_of(order, remote), leaves);
      return remote.needs_tls ? secured(order, plain) : plain;
    }
    if (remote.has_tls_first) return secured(order, leaves);
    hosts.expect_clear_greeting(
        order.dial,
        [&stage = stages.of(listener_kind::leaf), &leaves, dial = order.dial,
         names = accepted_names(order),
         own = stages.of_remote(order.kind, order.remote)]() -> stream::dial_user& {
          return stage.secure(dial, names, leaves, own);
        });
    return leaves;
  }
  [[nodiscard]] stream::dial_user& towards_remote(const plane::dial_route& order,
                                                  const broker::leaf_remote& remote,
                                                  stream::dial_user& leaves) const {
    if (!remote.has_proxy) return towards_hub(order, remote, leaves);
    stream::dial_user& tunnel =
        tunnels->wrap({order.target, remote.proxy_login, remote.proxy_timeout},
                      towards_hub(behind_proxy(order), remote, leaves));
    if (remote.proxy_tls_name.empty()) return tunnel;
    auto terms = stages.of_remote(order.kind, proxy_of_remote(order.remote));
    check(terms != nullptr, "a proxy with TLS has no context");
    // A stage knows each dial once, and that of leaf connections may have to secure the tunnel.
    return stages.of(listener_kind::route)
        .secure(order.dial, {remote.proxy_tls_name}, tunnel, std::move(terms));
  }

  void operator()(const plane::route_texts& order) const {
    if (index_of(order.kind) < protocol::link_kinds)
      hosts.set_link_info(order.kind, order.info, now);
  }
  void operator()(const plane::dial_route& order) const {
    if (index_of(order.kind) >= protocol::link_kinds) return;
    const auto address = parse_ip(order.address);
    duration timeout =
        order.timeout_ms == 0 ? dial_timeout : std::chrono::milliseconds(order.timeout_ms);
    stream::dial_user& host =
        hosts.expect_dial(order.kind, order.dial, order.connect, order.remote);
    const bool is_leaf = order.kind == protocol::link_kind::leaf;
    const auto* const remote = is_leaf ? hosts.find_remote(order.remote) : nullptr;
    if (is_leaf && (remote == nullptr || remote->has_proxy == order.target.empty()))
      return host.on_dial_failed(order.dial, "the remote is not configured", now);
    if (is_leaf && remote->dial_timeout > duration::zero()) timeout = remote->dial_timeout;
    if (is_leaf && remote->has_proxy) timeout = remote->proxy_timeout;
    stream::dial_user& user = is_leaf ? towards_remote(order, *remote, host) : secured(order, host);
    if (!address || dialer == nullptr ||
        !dialer->dial(order.dial, {*address, order.port}, timeout, user, now))
      user.on_dial_failed(order.dial, "no room for another connection", now);
  }
  void operator()(const plane::register_route& order) const {
    const broker::route_peer peer{.id = order.peer_id,
                                  .name = order.peer_name,
                                  .has_headers = order.has_headers,
                                  .takes_back_messages = order.takes_back,
                                  .terms = order.terms,
                                  .data_of = order.data_of};
    hosts.register_link(order.route, peer, now);
  }
  void operator()(const plane::send_to_route& order) const {
    hosts.send_to_link(order.route, order.text, now);
  }
  void operator()(const plane::close_route& order) const {
    hosts.close_link(order.route, order.error, order.reason, now);
  }
  void operator()(const auto&) const {}  // not an order for workers
};

}  // namespace

route_channel::route_channel()
    : orders_(route_ring_bytes),
      events_(route_ring_bytes),
      bell_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}

route_channel::~route_channel() = default;

bool route_channel::give(std::string_view packet) noexcept {
  return put(orders_, packet);
}

void route_channel::silence_bell() noexcept {
  eventfd_t rings = 0;
  static_cast<void>(eventfd_read(bell_.get(), &rings));
}

void route_channel::obey(broker::broker& hosts, stream::dialer* dialer, tls_stages& stages,
                         instant now) {
  if (!backlog_.empty()) push_backlog();
  for (byte_view record = orders_.front(); !record.empty(); record = orders_.front()) {
    const std::string_view text = as_text(record);
    if (const auto packet = plane::message_view::parse({text.data(), text.size()}))
      std::visit(order_visitor{hosts, dialer, stages, upgrades_, tunnels_, now},
                 plane::decode<plane::from_control>(*packet));
    orders_.pop();
    orders_.acknowledge();
  }
}

bool route_channel::push(std::string packet) noexcept {
  if (backlog_bytes_ + packet.size() > route_backlog_bytes_max) return false;
  push_always(std::move(packet));
  return true;
}

void route_channel::push_always(std::string packet) noexcept {
  backlog_bytes_ += packet.size();
  backlog_.push_back(std::move(packet));
  push_backlog();
}

void route_channel::push_backlog() noexcept {
  for (; !backlog_.empty() && put(events_, backlog_.front()); backlog_.pop_front())
    backlog_bytes_ -= backlog_.front().size();
  static_cast<void>(eventfd_write(bell_.get(), 1));
}

bool route_channel::on_route_opened(const broker::route_identity& route) noexcept {
  const std::string address = to_string(route.remote.address);
  return push(plane::encode(plane::route_opened{.route = route.id,
                                                .dial = route.dial,
                                                .address = address,
                                                .port = route.remote.port,
                                                .is_registered = route.is_registered,
                                                .kind = route.kind}));
}

bool route_channel::on_route_info(const broker::route_identity& route,
                                  std::string_view json) noexcept {
  return json.size() <= plane::route_text_bytes_max &&
         push(plane::encode(plane::route_info{route.id, json}));
}

bool route_channel::on_route_connect(const broker::route_identity& route,
                                     std::string_view json) noexcept {
  return json.size() <= plane::connect_bytes_max &&
         push(plane::encode(plane::route_connect{route.id, json}));
}

void route_channel::on_route_confirmed(const broker::route_identity& route) noexcept {
  static_cast<void>(push(plane::encode(plane::route_confirmed{route.id})));
}

// There is at most one of these two for each link that was reported and for each dial.

void route_channel::on_route_closed(const broker::route_identity& route,
                                    std::string_view reason) noexcept {
  push_always(plane::encode(plane::route_closed{route.id, route.dial, reason}));
}

void route_channel::on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept {
  push_always(plane::encode(plane::dial_failed{dial, reason}));
}

}  // namespace wirebird::worker
