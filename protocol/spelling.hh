#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::protocol {

/// Finds the name that a word probably misspells. Of equally similar names, the first one wins.
/// The word and the names outlive this object.
class nearest_name {
 public:
  explicit nearest_name(std::string_view word) noexcept;

  /// `names`: separated by spaces.
  void consider(std::string_view names);
  /// returns: an empty text if no name is similar enough.
  [[nodiscard]] std::string_view best() const noexcept { return best_; }
  /// returns: the end of an error message that suggests best() behind `prefix`, or an empty text.
  [[nodiscard]] std::string hint(std::string_view prefix = "") const;

 private:
  std::string_view word_;
  std::string_view best_;
  std::size_t bound_;  ///< a better name has a smaller edit distance than this
};

/// returns: nearest_name::hint() for `names`, which spaces separate; an empty text if `word` is one
/// of them.
[[nodiscard]] std::string spelling_hint(std::string_view word, std::string_view names);

/// returns: the `name` of `--name` or `--name=value`.
[[nodiscard]] std::string_view option_name_in(std::string_view argument) noexcept;

}  // namespace wirebird::protocol
