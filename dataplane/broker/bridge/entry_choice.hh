#pragma once

#include "dataplane/broker/lanes/route_table.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// Decides which queue groups one copy of a hub's message serves behind the service imports and
/// mappings of a spoke cluster. Each server of that cluster gets a copy, and the hub names each
/// entry group (leaf/entry_groups.hh) in only one of them. One worker, which reuses the object.
class entry_choice {
 public:
  explicit entry_choice(const route_table& routes) noexcept : routes_(routes) {}

  /// Whether this is an entry group of this cluster, and not of a site below it.
  [[nodiscard]] static bool is_own(std::string_view name, const match_result&) noexcept;

  /// Begins a message. `queues`: as in its line. `plan`: for the subject in that line.
  void read(std::string_view queues, const match_result& plan);
  /// The other names of the line, in the same form.
  [[nodiscard]] std::string_view other_names() const noexcept { return others_; }
  /// Whether the copy is for groups alone, because another one has served plain subscriptions.
  [[nodiscard]] bool is_passed_on() const noexcept { return is_passed_on_; }
  /// Whether the copy has no receiver behind an import.
  [[nodiscard]] bool ends_at_imports() const noexcept { return is_passed_on_ && groups_.empty(); }

  /// returns: the groups that the renamed message serves, as audience::queues has them. That text
  /// is empty if a copy that was passed on must not be published, and is valid until the next call.
  /// `with_others`: the groups in other_names() count too.
  [[nodiscard]] std::optional<std::string_view> groups_in(const publication&, const match_result&,
                                                          bool with_others = false);

 private:
  [[nodiscard]] bool serves(const match_result&, std::size_t group_index) const;
  void append(std::string& names, std::string_view name) const;

  const route_table& routes_;
  bool is_passed_on_ = false;
  std::vector<std::uint32_t> groups_;  ///< the digests in the entry groups of the line, sorted
  std::string others_;
  std::string chosen_;
};

/// Completes the entry groups in the line of a peer. A peer that learns no entry groups leaves all
/// of them to this server, and one whose name has an outdated token stands for its successor.
/// returns: the names, in `queues` or in `buffer`. requires: match_result::has_entry_groups().
[[nodiscard]] std::string_view with_entry_groups(const publication&, const match_result&,
                                                 std::string_view queues, std::string& buffer);

}  // namespace wirebird::broker
