#pragma once

#include "protocol/mqtt/subgroups.hh"

#include <cstdint>
#include <string>
#include <string_view>

/// What a queue name stands for. The subject table asks once, when it creates the group.
namespace wirebird::broker {

enum class queue_kind : std::uint8_t {
  ordinary,
  subgroup,    ///< the members of one shared subscription of MQTT
  restricted,  ///< gets no messages; it lists the members of subgroups that may refuse one
};

[[nodiscard]] inline queue_kind kind_of_queue(std::string_view name) noexcept {
  if (!protocol::mqtt::is_subgroup(name)) return queue_kind::ordinary;
  return name.ends_with(protocol::mqtt::restricted_key) ? queue_kind::restricted
                                                        : queue_kind::subgroup;
}

/// returns: the name of the group of the kind `restricted` that belongs to this ordinary one.
[[nodiscard]] inline std::string restricted_queue_of(std::string_view name) {
  return protocol::mqtt::subgroup_name(name, protocol::mqtt::restricted_key);
}

/// Permissions and queue policies apply to this name.
using protocol::mqtt::parent_queue;

}  // namespace wirebird::broker
