#pragma once

#include "dataplane/base/siphash.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The reserved subjects and queue names of protocol/route/TOPOLOGY.md. Only peers whose greeting
/// has the key `wirebird_topology` get them.
namespace wirebird::broker {

/// This hash has no secret, because all servers have to agree on it.
[[nodiscard]] inline std::uint64_t digest_of(std::string_view text) noexcept {
  return siphash({3, 0}, as_bytes(text));
}
[[nodiscard]] inline std::uint32_t short_digest_of(std::string_view text) noexcept {
  return static_cast<std::uint32_t>(digest_of(text));
}
[[nodiscard]] inline std::uint64_t digest_of(std::string_view owner, std::string_view account) {
  return digest_of(std::string(owner).append(" ").append(account));
}

/// returns: two lower-case digits for each byte of the type.
template <typename Number>
[[nodiscard]] std::string hex_of(Number value) {
  std::string digits(2 * sizeof value, '0');
  for (std::size_t left = digits.size(); left > 0; --left, value >>= 4U)
    digits[left - 1] = "0123456789abcdef"[value & 15U];
  return digits;
}
/// returns: the number that hex_of() has written at the front of the text, if any.
template <typename Number>
[[nodiscard]] std::optional<Number> read_hex(std::string_view text) noexcept {
  Number value = 0;
  if (text.size() < 2 * sizeof value) return std::nullopt;
  const char* const end = text.data() + 2 * sizeof value;
  return std::from_chars(text.data(), end, value, 16).ptr == end ? std::optional(value)
                                                                 : std::nullopt;
}

/// Markers are interest that a spoke announces to tell its hub a fact. They spread through the
/// routes and gateways of the hub like subjects for loop detection, but through no leaf connection.
/// This one is followed by the token that all servers of the spoke's cluster share.
inline constexpr std::string_view site_marker_prefix = "$LDS.site.";
/// The connection of one server in one account is complete, and carries every message, or all of
/// one imported subject in one direction.
inline constexpr std::string_view open_marker_prefix = "$LDS.open.";

[[nodiscard]] constexpr bool is_marker(std::string_view subject, std::string_view prefix) noexcept {
  return subject.size() == prefix.size() + 2 * sizeof(std::uint64_t) && subject.starts_with(prefix);
}
[[nodiscard]] constexpr bool is_marker(std::string_view subject) noexcept {
  return is_marker(subject, site_marker_prefix) || is_marker(subject, open_marker_prefix);
}

/// An entry group, `$ENTRY.ACCOUNT.GROUP.TOKEN`, stands for one queue group behind the service
/// imports and mappings of a spoke cluster (leaf/entry_groups.hh).
class entry_name {
 public:
  /// In the place of a group's digest: the entry group stands for all groups.
  static constexpr std::uint32_t all_groups = 0;

  [[nodiscard]] static constexpr bool is_one(std::string_view queue) noexcept {
    return queue.size() == stem_bytes + 2 * sizeof(std::uint64_t) && queue.starts_with(prefix);
  }
  [[nodiscard]] static std::string of(std::uint32_t account, std::uint32_t group,
                                      std::uint64_t token) {
    return std::string(prefix) + hex_of(account) + "." + hex_of(group) + "." + hex_of(token);
  }
  /// returns: the part that stays when the site's token changes. requires: is_one(), as below.
  [[nodiscard]] static constexpr std::string_view stem_of(std::string_view name) noexcept {
    return name.substr(0, stem_bytes);
  }
  [[nodiscard]] static std::optional<std::uint32_t> group_in(std::string_view name) noexcept {
    return read_hex<std::uint32_t>(name.substr(prefix.size() + field_bytes));
  }
  /// returns: the digest by which an entry group names this group, which may be an entry group too.
  [[nodiscard]] static std::uint32_t digest_of_group(std::string_view queue) noexcept {
    return std::max(short_digest_of(is_one(queue) ? stem_of(queue) : queue), all_groups + 1);
  }

 private:
  static constexpr std::string_view prefix = "$ENTRY.";
  static constexpr std::size_t field_bytes = 2 * sizeof(std::uint32_t) + 1;
  static constexpr std::size_t stem_bytes = prefix.size() + 2 * field_bytes;
};

/// Whether this interest serves the rules of the topology, and no subscriber has asked for it.
[[nodiscard]] constexpr bool is_topology_line(std::string_view subject,
                                              std::string_view queue) noexcept {
  return queue.empty() ? is_marker(subject) : entry_name::is_one(queue);
}

/// The last queue name of a line that searches a member is a search_trail, which has these ends.
inline constexpr std::string_view trail_prefix = "$SEARCH.";
inline constexpr char trail_end = ';';

[[nodiscard]] constexpr bool is_trail(std::string_view name) noexcept {
  return name.ends_with(trail_end) && name.starts_with(trail_prefix);
}
/// returns: the last of the queue names of a line.
[[nodiscard]] constexpr std::string_view last_name_in(std::string_view queues) noexcept {
  return queues.substr(queues.rfind(' ') + 1);
}
[[nodiscard]] constexpr bool ends_with_trail(std::string_view queues) noexcept {
  return queues.ends_with(trail_end) && is_trail(last_name_in(queues));
}

/// JetStream, MQTT and the system account have their own rules for leaf connections, so entry
/// groups and shared imports leave their subjects alone.
inline constexpr std::array<std::string_view, 5> server_subjects{"$JS.>", "$KV.>", "$OBJ.>",
                                                                 "$MQTT.>", "$SYS.>"};

/// Whether one of server_subjects includes this subject or pattern.
[[nodiscard]] constexpr bool is_server_subject(std::string_view subject) noexcept {
  return subject.starts_with('$') &&
         std::ranges::any_of(server_subjects, [subject](std::string_view each) {
           return subject.starts_with(each.substr(0, each.size() - 1));
         });
}

}  // namespace wirebird::broker
