#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/broker/subjects/account.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// A stream import that its exporter authorizes.
struct stream_source {
  account_id exporter = accounts::global_id;
  std::shared_ptr<const accounts::import_rule> rule;  ///< stays the same while it is unchanged
};

/// The stream imports of one account on one worker, in the order of its definition.
///
/// An index sorts them by the tokens of their local patterns, so the imports with equal first
/// tokens are neighbours, and the index can be searched like a trie. A literal token of the
/// searched pattern takes a few binary searches, and a `*` one for each distinct token in its
/// place.
class stream_imports {
 public:
  stream_imports() = default;
  /// requires: each source has a rule.
  explicit stream_imports(std::vector<stream_source>);

  [[nodiscard]] auto begin() const noexcept { return all_.begin(); }
  [[nodiscard]] auto end() const noexcept { return all_.end(); }
  [[nodiscard]] bool empty() const noexcept { return all_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }

  /// returns: the imports whose local pattern overlaps this one, in their order. requires: a
  /// subject that SUB accepts.
  [[nodiscard]] std::vector<const stream_source*> overlapping(std::string_view pattern) const;

 private:
  struct entry {
    std::string_view local;  ///< lies in the rule
    std::uint32_t position = 0;
  };

  std::vector<stream_source> all_;
  std::vector<entry> by_tokens_;  ///< one for each of `all_`
};

}  // namespace wirebird::broker
