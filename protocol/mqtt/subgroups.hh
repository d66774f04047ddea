#pragma once

#include <string>
#include <string_view>

/// NATS serves one member for each queue name, but MQTT serves one for each name and filter. So the
/// members of a shared subscription also join a subgroup, which is a queue group with the name
/// `$MQTT.group:<queue name>><key of the filter>`. A subgroup gets messages only in place of its
/// queue group, and has the permissions of that group.
namespace wirebird::protocol::mqtt {

inline constexpr std::string_view subgroup_prefix = "$MQTT.group:";
/// No name of a shared subscription has this character.
inline constexpr char subgroup_separator = '>';
/// The subgroup with this key gets no messages. It announces that the permissions of some member
/// deny a part of its filter.
inline constexpr std::string_view restricted_key = "restricted";

[[nodiscard]] inline std::string subgroup_name(std::string_view queue, std::string_view key) {
  return std::string(subgroup_prefix).append(queue).append(1, subgroup_separator).append(key);
}

[[nodiscard]] inline bool is_subgroup(std::string_view name) noexcept {
  return name.starts_with(subgroup_prefix) &&
         name.find(subgroup_separator) != std::string_view::npos;
}

/// returns: the queue group to which a subgroup belongs. Any other name stays as it is.
[[nodiscard]] inline std::string_view parent_queue(std::string_view name) noexcept {
  if (!is_subgroup(name)) return name;
  return name.substr(0, name.find(subgroup_separator)).substr(subgroup_prefix.size());
}

}  // namespace wirebird::protocol::mqtt
