#include "control/daemon/orders/order_request.hh"

#include "control/common/query.hh"
#include "protocol/plane/route_messages.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

namespace {

constexpr std::string_view close_path = "/connz/close";
constexpr std::string_view capture_path = "/capture";
constexpr std::string_view lame_duck_path = "/lameduck";
constexpr std::string_view reload_path = "/reload";

page refusal(unsigned status, std::string text) {
  return {.status = status,
          .content_type = "text/plain; charset=utf-8",
          .body = std::move(text) + "\n"};
}

/// wirebird checks the address. throws: bad_query.
operator_order read_capture(const query& parameters) {
  const std::uint64_t port = parameters.unsigned_integer("port");
  const std::string_view address = parameters.text("address");
  if (port > UINT16_MAX || address.size() > protocol::plane::address_bytes_max)
    return refusal(400, "invalid address or port");
  return capture_order{.address = std::string(address),
                       .port = static_cast<std::uint16_t>(port),
                       .frames = parameters.unsigned_integer("frames"),
                       .seconds = parameters.unsigned_integer("seconds")};
}

}  // namespace

bool names_order(std::string_view target) noexcept {
  const std::string_view path = target.substr(0, target.find('?'));
  return path == close_path || path == capture_path || path == lame_duck_path ||
         path == reload_path;
}

operator_order read_order(const request& from) {
  if (from.through != listener_kind::operators)
    return refusal(403, "orders are accepted on control_socket only");
  if (!from.is_post) return refusal(405, "orders need the method POST");
  const std::size_t mark = std::min(from.target.find('?'), from.target.size());
  const std::string_view path = from.target.substr(0, mark);
  const query parameters(from.target.substr(std::min(mark + 1, from.target.size())));
  if (path == lame_duck_path) return lame_duck_order{};
  if (path == reload_path) return reload_order{};
  try {
    if (path == capture_path) return read_capture(parameters);
    const close_order made{.client = parameters.unsigned_integer("cid")};
    if (made.client != 0) return made;
  } catch (const bad_query& wrong) {
    return refusal(400, wrong.what());
  }
  return refusal(400, "parameter cid=N is missing");
}

}  // namespace wirebird::control
