#pragma once

#include "control/config/file/value.hh"

#include <cstddef>
#include <string>
#include <unordered_map>
#include <vector>

namespace wirebird::config {

/// What bounds the work and the memory that a configuration can ask for, with everything that it
/// includes and each place where a variable stands.
struct bounds {
  std::size_t values = 10'000'000;             ///< about 1 GiB; 100,000 users with 90 subjects each
  std::size_t text_bytes = 512 * 1024 * 1024;  ///< read or repeated
};
inline constexpr std::size_t file_bytes_max = 256 * 1024 * 1024;
inline constexpr int includes_nested_max = 16;
inline constexpr int includes_max = 20'000;  ///< in all
inline constexpr int values_nested_max = 64;

/// What a value comes to with all that it holds.
struct extent {
  std::size_t values = 0;
  std::size_t text_bytes = 0;
  int nesting = 0;  ///< of maps and arrays; 0: it is neither
};
/// Goes no deeper than values_nested_max + 1.
[[nodiscard]] extent extent_of(const value&, int nesting = 0);

/// How much of the bounds is used up.
class expansion {
 public:
  explicit expansion(const bounds& most) noexcept : most_(most) {}

  /// returns: whether there was room for it.
  [[nodiscard]] bool take(const extent& more) noexcept {
    values_ += more.values;
    text_bytes_ += more.text_bytes;
    return values_ <= most_.values && text_bytes_ <= most_.text_bytes;
  }
  [[nodiscard]] bool take_include() noexcept { return ++includes_ <= includes_max; }
  [[nodiscard]] const bounds& most() const noexcept { return most_; }

 private:
  bounds most_;
  std::size_t values_ = 0;
  std::size_t text_bytes_ = 0;
  int includes_ = 0;
};

/// A map while it is read. Finds a key in constant time: a map may have a million.
class growing_map {
 public:
  /// The last one of a key counts.
  void set(entry);
  /// returns: null when there is no such key. lifetime: until the next set().
  [[nodiscard]] value* find(const std::string& key);
  [[nodiscard]] bool empty() const noexcept { return content_.empty(); }
  [[nodiscard]] map take() && { return std::move(content_); }

 private:
  map content_;
  std::unordered_map<std::string, std::size_t> places_;
};

}  // namespace wirebird::config
