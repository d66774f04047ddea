#pragma once

#include "protocol/mapping/destination_token.hh"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::protocol {

/// Rewrites the subjects that match a source pattern, for mappings and imports. It is compiled when
/// the configuration is read and is immutable afterwards, so any thread may use it.
class subject_transform {
 public:
  /// The identity on all subjects.
  subject_transform() = default;

  /// A transform for a mapping: the destination may use every function, but no `*`.
  /// returns: nothing if it is invalid; `error` then holds nats-server's reason.
  [[nodiscard]] static std::optional<subject_transform> compile(std::string_view source,
                                                                std::string_view destination,
                                                                std::string& error);
  /// A transform for an import. The destination names every `*` of the source, as `*` in order, as
  /// `$n` or as `{{wildcard(n)}}`, and uses no other function. returns: as compile().
  [[nodiscard]] static std::optional<subject_transform> reversible(std::string_view source,
                                                                   std::string_view destination,
                                                                   std::string& error);
  /// A transform without functions: the wildcards of `destination` take those of `source` in order,
  /// and all other tokens are literal. requires: valid patterns, and that `source` has each
  /// wildcard that `destination` has.
  [[nodiscard]] static subject_transform in_order(std::string_view source,
                                                  std::string_view destination);
  /// The transform from destination_pattern() back to source(). requires: made by reversible().
  [[nodiscard]] subject_transform reversed() const;
  /// returns: the pattern of the subjects whose results match `wanted`; empty if there are none,
  /// as for `e.x.y` and the destination `e.$1.$1`. requires: made by reversible() or in_order(),
  /// and that destination_pattern() covers `wanted`.
  [[nodiscard]] std::string sources_of(std::string_view wanted) const;

  [[nodiscard]] const std::string& source() const noexcept { return source_; }
  /// As it was written.
  [[nodiscard]] const std::string& destination() const noexcept { return destination_; }
  /// The destination with `*` in place of each function: `e.*.*` for `e.$2.$1`.
  [[nodiscard]] std::string destination_pattern() const;
  /// A pattern that matches every result. It ends with `>` where a function may add tokens.
  [[nodiscard]] std::string covering_pattern() const {
    return is_identity() ? source_ : covering_pattern_of(steps_);
  }
  /// Every subject stays as it is.
  [[nodiscard]] bool is_identity() const noexcept { return steps_.empty(); }
  /// The result depends on the random number.
  [[nodiscard]] bool is_random() const noexcept { return is_random_; }

  /// Writes the new subject into `buffer`, without allocating. `split` can produce empty tokens.
  /// requires: the subject matches source(), and does not lie in `buffer`.
  /// returns: the new subject (`subject` itself for the identity); empty if it does not fit.
  [[nodiscard]] std::string_view apply(std::string_view subject, std::span<char> buffer,
                                       std::uint64_t random_number = 0) const noexcept;
  /// The same, but allocating. With a reversible transform, `subject` may also be a pattern that
  /// source() includes: its wildcards move like any other token.
  [[nodiscard]] std::string apply(std::string_view subject) const;

  [[nodiscard]] bool operator==(const subject_transform& other) const noexcept {
    return source_ == other.source_ && destination_ == other.destination_;
  }

 private:
  [[nodiscard]] std::string parse(bool must_be_reversible);
  /// returns: the size of the result, which was written only if it fits.
  [[nodiscard]] std::size_t write(std::string_view subject, std::span<char> buffer,
                                  std::uint64_t random_number) const noexcept;

  std::string source_ = ">";
  std::string destination_ = ">";
  /// Here, `wildcards` holds token positions in the source, counted from 0. Empty: the identity.
  std::vector<destination_token> steps_;
  bool is_random_ = false;
};

/// A valid subscription subject without white space, which would break a protocol line.
[[nodiscard]] bool is_valid_pattern(std::string_view) noexcept;

/// returns: the pattern of the subjects that match both; empty if there are none.
/// requires: two valid subscription subjects.
[[nodiscard]] std::string intersection(std::string_view one, std::string_view other);

}  // namespace wirebird::protocol
