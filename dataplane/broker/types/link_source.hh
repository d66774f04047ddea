#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/types/link_class.hh"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// The link that a message came from.
struct link_source {
  /// `note`: see note(). It must not lie in this object, and neither must `origin_name`.
  void set(link_class of, bool knows_topology, std::string_view origin_name,
           std::string_view note = {}) {
    WIREBIRD_ASSERT(note.size() <= UINT16_MAX);
    const head described{of, knows_topology, static_cast<std::uint16_t>(note.size())};
    text.assign(reinterpret_cast<const char*>(&described), sizeof described);
    text.append(note).append(origin_name);
  }
  /// Becomes a copy of another source, with another note.
  void set(const link_source& other, std::string_view note) {
    set(other.of(), other.knows_topology(), other.origin_name(), note);
    origin = other.origin;
  }

  [[nodiscard]] link_class of() const noexcept { return static_cast<link_class>(text.front()); }
  /// See link_output::knows_topology.
  [[nodiscard]] bool knows_topology() const noexcept { return front().knows_topology; }
  /// The cluster of leaf nodes where it was published; empty: none.
  [[nodiscard]] std::string_view origin_name() const noexcept {
    return {text.data() + sizeof(head) + front().note_bytes, text.data() + text.size()};
  }
  /// A few messages have either a search_trail, or the marker of a site that has leaf connections
  /// in several regions (topology_names.hh). Links never get those without a check.
  [[nodiscard]] std::string_view note() const noexcept {
    return {text.data() + sizeof(head), front().note_bytes};
  }
  [[nodiscard]] bool has_note() const noexcept { return front().note_bytes != 0; }

  /// The head, the note and the name, as they cross to a worker. The first byte is the class.
  std::string text = std::string(sizeof(head), '\0');
  std::uint64_t origin = 0;  ///< see link_interest::origin_of()

 private:
  struct head {
    link_class of;
    bool knows_topology;
    std::uint16_t note_bytes;
  };
  [[nodiscard]] head front() const noexcept {
    head described;
    std::memcpy(&described, text.data(), sizeof described);
    return described;
  }
};

}  // namespace wirebird::broker
