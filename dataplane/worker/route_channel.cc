#include "dataplane/worker/route_channel.hh"

#include "dataplane/tls/tls_stage.hh"
#include "dataplane/worker/limits.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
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

bool put(crossing::byte_ring& ring, std::string_view packet, std::size_t spare) noexcept {
  if (ring.reserve(packet.size() + spare).empty()) return false;
  std::memcpy(ring.reserve(packet.size()).data(), packet.data(), packet.size());
  ring.commit();
  ring.publish();
  return true;
}

/// Carries out one order.
struct order_visitor {
  broker::routes& routes;
  stream::dialer* dialer;
  tls::tls_stage& stage;
  instant now;

  void operator()(const plane::route_texts& order) const { routes.set_info(order.info, now); }
  void operator()(const plane::dial_route& order) const {
    const auto address = parse_ip(order.address);
    const duration timeout =
        order.timeout_ms == 0 ? dial_timeout : std::chrono::milliseconds(order.timeout_ms);
    routes.expect(order.dial, order.connect);
    std::vector<std::string> names;
    for (std::string_view rest = order.server_name; !rest.empty();) {
      names.emplace_back(rest.substr(0, rest.find(' ')));
      rest.remove_prefix(std::min(names.back().size() + 1, rest.size()));
    }
    if (names.empty() || order.is_by_address) names.emplace_back(order.address);
    stream::dial_user& user = stage.secure(order.dial, std::move(names), routes);
    if (!address || dialer == nullptr ||
        !dialer->dial(order.dial, {*address, order.port}, timeout, user, now))
      user.on_dial_failed(order.dial, "no room for another connection", now);
  }
  void operator()(const plane::register_route& order) const {
    routes.register_route(order.route,
                          {.id = order.peer_id,
                           .name = order.peer_name,
                           .has_headers = order.has_headers,
                           .takes_back_messages = order.takes_back},
                          now);
  }
  void operator()(const plane::send_to_route& order) const {
    routes.send(order.route, order.text, now);
  }
  void operator()(const plane::close_route& order) const {
    routes.close(order.route, order.error, order.reason, now);
  }
  void operator()(const auto&) const {}  // not an order for workers
};

}  // namespace

route_channel::route_channel()
    : orders_(route_ring_bytes),
      events_(route_ring_bytes),
      bell_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}

route_channel::~route_channel() {
  if (bell_ >= 0) close(bell_);
}

bool route_channel::give(std::string_view packet) noexcept {
  return put(orders_, packet, 0);
}

void route_channel::silence_bell() noexcept {
  eventfd_t rings = 0;
  static_cast<void>(eventfd_read(bell_, &rings));
}

void route_channel::obey(broker::routes& routes, stream::dialer* dialer, tls::tls_stage& stage,
                         instant now) {
  for (byte_view record = orders_.front(); !record.empty(); record = orders_.front()) {
    const std::string_view text = as_text(record);
    if (const auto packet = plane::message_view::parse({text.data(), text.size()}))
      std::visit(order_visitor{routes, dialer, stage, now},
                 plane::decode<plane::from_control>(*packet));
    orders_.pop();
    orders_.acknowledge();
  }
}

bool route_channel::push(std::string_view packet, std::size_t spare) noexcept {
  if (!put(events_, packet, spare)) return false;
  static_cast<void>(eventfd_write(bell_, 1));
  return true;
}

bool route_channel::on_route_opened(const broker::route_identity& route) noexcept {
  const std::string address = to_string(route.remote.address);
  return push(
      plane::encode(plane::route_opened{
          .route = route.id, .dial = route.dial, .address = address, .port = route.remote.port}),
      route_ring_reserve);
}

bool route_channel::on_route_info(const broker::route_identity& route,
                                  std::string_view json) noexcept {
  return json.size() <= plane::route_text_bytes_max &&
         push(plane::encode(plane::route_info{route.id, json}), route_ring_reserve);
}

bool route_channel::on_route_connect(const broker::route_identity& route,
                                     std::string_view json) noexcept {
  return json.size() <= plane::connect_bytes_max &&
         push(plane::encode(plane::route_connect{route.id, json}), route_ring_reserve);
}

// These two always find room: events that may be dropped leave the reserve free.
void route_channel::on_route_closed(const broker::route_identity& route,
                                    std::string_view reason) noexcept {
  static_cast<void>(push(plane::encode(plane::route_closed{route.id, route.dial, reason}), 0));
}

void route_channel::on_dial_failed(std::uint64_t dial, std::string_view reason) noexcept {
  static_cast<void>(push(plane::encode(plane::dial_failed{dial, reason}), 0));
}

}  // namespace wirebird::worker
