#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Exists on every server, with the id 0.
inline constexpr std::string_view global_account = "$G";

/// The accounts of one configuration, by id and by name. Immutable; any thread.
class account_directory {
 public:
  struct entry {
    std::string name;
    bool is_removed = false;  ///< an earlier configuration had it
    std::optional<std::uint64_t> max_connections{};
    std::string json{};      ///< its line in the shared memory; empty: it has none
    std::string name_tag{};  ///< the `name` of its token
    std::optional<std::uint64_t> max_leafnodes{};
    bool has_token = false;  ///< its rules are in snapshot::account_details, not in `json`
  };

  /// Has only `$G`.
  account_directory() : account_directory(std::vector<entry>{{std::string(global_account)}}) {}
  /// `entries`: by id.
  explicit account_directory(std::vector<entry> entries);
  /// `lines`: the section account_directory of the shared memory.
  [[nodiscard]] static account_directory parse(std::string_view lines);

  /// By id, with the removed ones.
  [[nodiscard]] std::span<const entry> all() const noexcept { return entries_; }
  /// returns: nothing if the configuration has no such account.
  [[nodiscard]] std::optional<std::size_t> id_of(std::string_view name) const noexcept;
  [[nodiscard]] bool has(std::string_view name) const noexcept { return id_of(name).has_value(); }
  /// returns: an empty text for an id that only a later configuration has.
  [[nodiscard]] std::string_view name_of(std::size_t id) const noexcept {
    return id < entries_.size() ? entries_[id].name : std::string_view();
  }
  /// returns: the name that the account's token gives it, or else `name`.
  [[nodiscard]] std::string_view name_tag_of(std::string_view name) const noexcept;

 private:
  std::vector<entry> entries_;
  std::vector<std::size_t> by_name_;  ///< ids of the accounts that are not removed
};

}  // namespace wirebird::control
