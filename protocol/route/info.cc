#include "protocol/route/info.hh"

#include "protocol/json_fields.hh"

namespace wirebird::protocol {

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
