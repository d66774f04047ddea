#pragma once

#include "control/config/rows/row.hh"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

/// Types of values that several options have, as templates over the place of the value in the
/// struct of its block: `as_text<&logging::file>`.
namespace wirebird::config {

template <typename Field, typename Block>
Field type_of_member(Field Block::*);
template <auto Member>
using member_type = decltype(type_of_member(Member));

/// The elements of a list, or the value itself if it is not a list.
[[nodiscard]] std::span<const value> elements_of(const value&) noexcept;
/// Reads one text or a list of texts.
[[nodiscard]] std::vector<std::string> read_texts(reading&, const entry&);
/// The value of an integer or a decimal number.
[[nodiscard]] std::optional<std::chrono::duration<double>> seconds_in(const value&) noexcept;
/// For checks across fields. returns: the last field of this name, if `block` is a block with one.
[[nodiscard]] const value* find_field(const value& block, std::string_view name) noexcept;

/// A secret as the variable `$name`, or an empty text where it is empty.
[[nodiscard]] value secret_value(const auth::secret&, std::string name);
/// Appends a number to the name of each variable, counting on from `last`. An empty password also
/// takes a number.
[[nodiscard]] value with_numbered_secrets(value, std::size_t last = 0);

void read_secret(reading&, const entry&, auth::secret& field);
void read_text(reading&, const entry&, std::string& field);
void read_boolean(reading&, const entry&, bool& field);
/// A file may use the name of such an option for a variable of another type.
void read_boolean_or_variable(reading&, const entry&, bool& field);
/// -1 asks for any free port, which the field has as 0.
void store_port(reading&, const entry&, std::int64_t port, std::uint16_t& field);

template <auto... Path>
inline constexpr read_by<read_text, Path...> as_text("text");

template <auto... Path>
inline constexpr read_by<read_boolean, Path...> as_boolean("boolean", flag_kind::boolean);

/// What a number that is not positive stands for.
enum class unusual : std::uint8_t { zero_is_default, negative_has_no_limit, both_have_no_limit };

/// Limits of a number; what is above `most` is refused.
struct number_rule {
  unusual meaning = unusual::zero_is_default;
  std::int64_t most = std::numeric_limits<std::int64_t>::max();
};

template <number_rule Rule, std::unsigned_integral Number>
void read_number(reading& to, const entry& one, Number& field, Number usual) {
  const auto number = to.integer(one.content);
  if (!number) return;
  constexpr Number unlimited = std::numeric_limits<Number>::max();
  if (*number > Rule.most) {
    to.error(one.content.where, one.key + " value is too big");
  } else if (*number == 0) {
    field = Rule.meaning == unusual::both_have_no_limit ? unlimited : usual;
  } else if (*number < 0) {
    field = unlimited;
    if (Rule.meaning == unusual::zero_is_default)
      to.error(one.content.where, one.key + " value can not be negative");
  } else {
    const bool fits = static_cast<std::uint64_t>(*number) < unlimited;
    field = fits ? static_cast<Number>(*number) : unlimited;
  }
}

constexpr std::string_view name_of(unusual meaning) noexcept {
  switch (meaning) {
    case unusual::negative_has_no_limit: return "number; 0: the default; below: no limit";
    case unusual::both_have_no_limit: return "number; 0 or below: no limit";
    case unusual::zero_is_default: break;
  }
  return "number from 1 on; 0: the default";
}

template <unusual Meaning, std::unsigned_integral Number>
std::optional<value> number_value(Number number) {
  if (number != std::numeric_limits<Number>::max() || Meaning == unusual::zero_is_default)
    return as_value(number);
  return as_value(Meaning == unusual::both_have_no_limit ? 0 : -1);
}

template <number_rule Rule, auto Member>
inline constexpr custom<read_number<Rule, member_type<Member>>,
                        number_value<Rule.meaning, member_type<Member>>, Member>
    as_number(name_of(Rule.meaning), flag_kind::number);

template <std::unsigned_integral Number>
void read_bound(reading& to, const entry& one, Number& field) {
  const auto given = to.integer(one.content);
  if (!given) return;
  const auto positive = static_cast<std::uint64_t>(std::max<std::int64_t>(*given, 0));
  field =
      static_cast<Number>(std::min<std::uint64_t>(positive, std::numeric_limits<Number>::max()));
}

/// A number of bytes or things that limits nothing where it is not positive.
template <auto Member>
inline constexpr read_by<read_bound<member_type<Member>>, Member> as_bound("number; 0: no limit",
                                                                           flag_kind::number);

/// A duration as text, or, with a warning, a number of seconds. Zero is the default.
void read_deadline(reading&, const entry&, duration& field, duration usual);
template <auto... Path>
inline constexpr read_by<read_deadline, Path...> as_deadline("duration; 0: the default");

/// The same without a warning, and up to a year. Zero stays zero.
void read_seconds_or_duration(reading&, const entry&, duration& length);
template <auto... Path>
inline constexpr read_by<read_seconds_or_duration, Path...> as_seconds_or_duration(
    "seconds or duration");

/// An invalid value only causes a warning, because earlier releases accepted any.
void read_write_timeout(reading&, const entry&, std::string& policy);
template <auto... Path>
inline constexpr read_by<read_write_timeout, Path...> as_write_timeout("default, retry or close");
inline constexpr std::string_view write_timeout_help =
    "close: write_deadline also ends a peer that takes a part of its output (default: retry)";

/// The same type with another name in the documentation.
constexpr auto named(std::string_view name, auto of) noexcept {
  of.name = name;
  return of;
}

inline void read_nothing(reading&, const entry&) {}

/// A flag that tells the program what to do instead of setting an option.
constexpr auto command(flag_kind flag) noexcept {
  return unprinted<read_nothing>("", flag);
}

}  // namespace wirebird::config
