#include "protocol/route/info.hh"

#include "protocol/json_fields.hh"

#include <algorithm>

namespace wirebird::protocol {

route_layout layout_of(const flow_offer& own, const flow_offer& peer) noexcept {
  const unsigned connections =
      std::min({std::max(own.workers, peer.workers), own.connections_max, peer.connections_max});
  if (connections > 1) return {.connections = connections};
  if (own.separates_directions && peer.separates_directions)
    return {.connections = 2, .separates_directions = true};
  return {};
}

std::string to_json(const route_info& info) {
  return json_fields_writer(info).finish();
}

std::string to_json(const flow_offer& offer) {
  return json_fields_writer(offer).finish();
}

std::string info_line(const route_info& info) {
  return "INFO " + to_json(info) + " \r\n";
}

std::string gossip_line(const route_info& info) {
  route_info told = info;
  told.nonce.clear();
  return "INFO " + to_json(told) + "\r\n";
}

bool read_info(std::string_view json, route_info& info) {
  info = {};
  return json_fields_reader(info).read(json);
}

}  // namespace wirebird::protocol
