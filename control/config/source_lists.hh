#pragma once

#include "control/config/options.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

/// The `allow_networks` of all listeners that can have one, always in the same order.
namespace wirebird::config {

inline constexpr std::size_t source_list_count = 6;

struct source_list_name {
  std::string_view option;  ///< with its block
  std::string_view peers;   ///< of that listener
};

inline constexpr std::array<source_list_name, source_list_count> source_list_names{{
    {"allow_networks", "clients"},
    {"cluster allow_networks", "routes"},
    {"gateway allow_networks", "gateways"},
    {"leafnodes allow_networks", "leaf nodes"},
    {"websocket allow_networks", "WebSocket clients"},
    {"mqtt allow_networks", "MQTT clients"},
}};

struct source_list {
  source_list_name names;
  const std::vector<std::string>* networks;  ///< in the options; empty: every address
  bool is_listening;
};

[[nodiscard]] inline std::array<source_list, source_list_count> source_lists(const options& of) {
  const auto& names = source_list_names;
  return {{{names[0], &of.allow_networks, true},
           {names[1], &of.cluster.allow_networks, of.cluster.port.has_value()},
           {names[2], &of.gateways.allow_networks, of.gateways.is_on()},
           {names[3], &of.leaf.allow_networks, of.leaf.port.has_value()},
           {names[4], &of.websocket.allow_networks, of.websocket.port.has_value()},
           {names[5], &of.mqtt.allow_networks, of.mqtt.port.has_value()}}};
}

/// Whether any listener has a list.
[[nodiscard]] inline bool has_source_list(const options& of) {
  return std::ranges::any_of(source_lists(of), [](const source_list& each) {
    return each.is_listening && !each.networks->empty();
  });
}

/// The networks as a sentence names them.
[[nodiscard]] std::string networks_text(const std::vector<std::string>& networks);

/// One line for the log and for `-t`, with the addresses that each listener allows. Empty without
/// `allow_networks`.
[[nodiscard]] std::string source_summary(const options&);

}  // namespace wirebird::config
