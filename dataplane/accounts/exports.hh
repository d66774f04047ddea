#pragma once

#include "dataplane/accounts/account.hh"

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::accounts {

/// The stream exports or the service exports of one account, as a tree of their tokens. A search
/// visits neither the exports for other subjects nor the other importers. Immutable; any thread.
class export_index {
 public:
  /// lifetime: the exports outlive it, unchanged.
  explicit export_index(std::span<const export_rule>);

  /// Finds the export that authorizes an import. The narrowest export that covers the whole subject
  /// decides alone. returns: null if there is none, or if it refuses the importer.
  [[nodiscard]] const export_rule* find(const import_rule&, std::string_view importer) const;

 private:
  using numbered_name = std::pair<std::size_t, std::string_view>;

  /// returns: the position of the narrowest export that covers the whole subject.
  [[nodiscard]] std::optional<std::size_t> narrowest(std::string_view subject) const;
  [[nodiscard]] bool admits(std::size_t position, const import_rule&,
                            std::string_view importer) const;

  std::span<const export_rule> exports_;
  std::map<numbered_name, std::size_t> children_;  ///< nodes by parent and token; the root is 0
  std::multimap<std::size_t, std::size_t> ends_;   ///< positions of exports by their last node
  std::vector<numbered_name> importers_;           ///< with the position of their export, sorted
};

/// Both kinds of exports of one account. lifetime: as for export_index.
struct account_exports {
  explicit account_exports(const account& of)
      : streams(of.stream_exports), services(of.service_exports) {}

  export_index streams;
  export_index services;
};

}  // namespace wirebird::accounts
