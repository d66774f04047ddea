#include "control/registry/registry.hh"

#include "control/registry/consul.hh"
#include "control/registry/etcd.hh"

#include <algorithm>
#include <cctype>

namespace wirebird::control {

std::vector<std::unique_ptr<registry>> make_registries(const discovery_settings& from) {
  std::vector<std::unique_ptr<registry>> made;
  if (!from.etcd.empty()) made.push_back(std::make_unique<etcd>(from));
  if (!from.consul.empty()) made.push_back(std::make_unique<consul>(from));
  return made;
}

server_entry complete_entry(const discovery_settings& from, const std::string& reached) {
  const auto& own = from.own_hosts;
  const bool is_own = own.empty() || std::ranges::find(own, reached) != own.end();
  const std::string& usual = is_own ? reached : own.front();
  server_entry made = from.self;
  for (std::string* const each : {&made.route, &made.client, &made.monitor})
    if (each->starts_with(':')) *each = host_port{usual, host_port::parse(*each).port}.text();
  return made;
}

bool is_service_name(std::string_view name) {
  const auto is_fine = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '-' || letter == '_';
  };
  return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, is_fine);
}

}  // namespace wirebird::control
