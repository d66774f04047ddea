#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

/// A query parameter has an invalid value. The client gets the text, in nats-server's words, with
/// status 400.
class bad_query : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Removes scheme and host of a target in absolute form (RFC 9112, section 3.2.2).
[[nodiscard]] std::string_view without_host(std::string_view target);

/// The parameters of one request. The first of equal names counts; a parameter that cannot be
/// decoded is ignored. Any thread.
class query {
 public:
  /// Further parameters are ignored.
  static constexpr std::size_t parameters_max = 64;

  query() = default;
  explicit query(std::string_view text);

  /// Adds a parameter as it is.
  void add(std::string_view name, std::string_view value) { parameters_.emplace_back(name, value); }

  /// Empty if the parameter is missing.
  [[nodiscard]] std::string_view text(std::string_view name) const noexcept;
  /// Accepts Go's spellings of a boolean; false if missing or empty. throws: bad_query.
  [[nodiscard]] bool boolean(std::string_view name) const;
  /// throws: bad_query.
  [[nodiscard]] std::int64_t integer(std::string_view name) const;
  [[nodiscard]] std::uint64_t unsigned_integer(std::string_view name) const;

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

}  // namespace wirebird::control
