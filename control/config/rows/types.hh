#pragma once

#include "control/config/rows/option.hh"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

/// Types of values that several options have, as templates over the place of the value in the
/// options: `as_text<&options::log, &logging::file>`.
namespace wirebird::config {

template <auto... Path>
[[nodiscard]] constexpr auto& field(auto& of) noexcept {
  return (of.*....*Path);
}

// A value as a file has it. Nothing: it is not set.
[[nodiscard]] std::optional<value> as_value(const std::string&);
[[nodiscard]] std::optional<value> as_value(const std::vector<std::string>&);
[[nodiscard]] std::optional<value> as_value(bool);
[[nodiscard]] std::optional<value> as_value(duration);
[[nodiscard]] std::optional<value> as_value(const endpoint&);
[[nodiscard]] std::optional<value> as_value(const ip_address&);
[[nodiscard]] std::optional<value> as_value(const interface_address&);
template <std::unsigned_integral Number>
[[nodiscard]] std::optional<value> as_value(Number number) {
  return value{static_cast<std::int64_t>(number), {}, false};
}
template <typename Value>
[[nodiscard]] std::optional<value> as_value(const std::optional<Value>& content) {
  return content ? as_value(*content) : std::nullopt;
}
template <auto... Path>
[[nodiscard]] std::optional<value> current(const options& of) {
  return as_value(field<Path...>(of));
}

void read_text(reading&, const entry&, std::string& field);
void read_boolean(reading&, const entry&, bool& field);
/// -1 asks for any free port, which the field has as 0.
void store_port(reading&, const entry&, std::int64_t port, std::uint16_t& field);

template <auto... Path>
inline constexpr value_type as_text{
    "text", flag_kind::text,
    [](reading& to, const entry& one) { read_text(to, one, field<Path...>(to.into)); },
    current<Path...>};

template <auto... Path>
inline constexpr value_type as_boolean{
    "boolean", flag_kind::boolean,
    [](reading& to, const entry& one) { read_boolean(to, one, field<Path...>(to.into)); },
    current<Path...>};

/// What a number that is not positive stands for.
enum class unusual : std::uint8_t { zero_is_default, negative_has_no_limit, both_have_no_limit };

/// Limits of a number; what is above `most` is refused.
struct number_rule {
  unusual meaning = unusual::zero_is_default;
  std::int64_t most = std::numeric_limits<std::int64_t>::max();
};

template <std::unsigned_integral Number>
void read_number_by(const number_rule& rule, reading& to, const entry& one, Number& field,
                    Number usual) {
  const auto number = to.integer(one.content);
  if (!number) return;
  constexpr Number unlimited = std::numeric_limits<Number>::max();
  if (*number > rule.most) {
    to.error(one.content.where, one.key + " value is too big");
  } else if (*number == 0) {
    field = rule.meaning == unusual::both_have_no_limit ? unlimited : usual;
  } else if (*number < 0) {
    field = unlimited;
    if (rule.meaning == unusual::zero_is_default)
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

template <number_rule Rule, auto... Path>
inline constexpr value_type as_number{
    name_of(Rule.meaning), flag_kind::number,
    [](reading& to, const entry& one) {
      const options usual;
      read_number_by(Rule, to, one, field<Path...>(to.into), field<Path...>(usual));
    },
    [](const options& of) -> std::optional<value> {
      const auto number = field<Path...>(of);
      constexpr auto unlimited = std::numeric_limits<std::decay_t<decltype(number)>>::max();
      if (number != unlimited || Rule.meaning == unusual::zero_is_default) return as_value(number);
      const std::int64_t written = Rule.meaning == unusual::both_have_no_limit ? 0 : -1;
      return value{written, {}, false};
    }};

/// A number of bytes or things that limits nothing where it is not positive.
template <auto... Path>
inline constexpr value_type as_bound{
    "number; 0: no limit", flag_kind::number,
    [](reading& to, const entry& one) {
      auto& into = field<Path...>(to.into);
      using number = std::decay_t<decltype(into)>;
      const auto given = to.integer(one.content);
      if (!given) return;
      const auto positive = static_cast<std::uint64_t>(std::max<std::int64_t>(*given, 0));
      constexpr std::uint64_t most = std::numeric_limits<number>::max();
      into = static_cast<number>(std::min(positive, most));
    },
    current<Path...>};

/// A duration as text, or, with a warning, a number of seconds. Zero is the default.
void read_deadline(reading&, const entry&, duration& field, duration usual);
template <auto... Path>
inline constexpr value_type as_deadline{"duration; 0: the default", flag_kind::text,
                                        [](reading& to, const entry& one) {
                                          const options usual;
                                          read_deadline(to, one, field<Path...>(to.into),
                                                        field<Path...>(usual));
                                        },
                                        current<Path...>};

/// The same without a warning, and up to a year. Zero stays zero.
void read_seconds_or_duration(reading&, const entry&, duration& length);
template <auto... Path>
inline constexpr value_type as_seconds_or_duration{"seconds or duration", flag_kind::text,
                                                   [](reading& to, const entry& one) {
                                                     read_seconds_or_duration(
                                                         to, one, field<Path...>(to.into));
                                                   },
                                                   current<Path...>};

/// An invalid value only causes a warning, because earlier releases accepted any.
void read_write_timeout(reading&, const entry&, std::string& policy);
template <auto... Path>
inline constexpr value_type as_write_timeout{
    "default, retry or close", flag_kind::text,
    [](reading& to, const entry& one) { read_write_timeout(to, one, field<Path...>(to.into)); },
    current<Path...>};
inline constexpr std::string_view write_timeout_help =
    "close: write_deadline also ends a peer that takes a part of its output (default: retry)";

/// The same type with another name in the documentation.
constexpr value_type named(std::string_view name, value_type of) noexcept {
  of.name = name;
  return of;
}

/// A flag that tells the program what to do instead of setting an option.
constexpr value_type command(flag_kind flag) noexcept {
  return {"", flag, [](reading&, const entry&) {}};
}

/// Turns the errors from index `first` on into notes which say that the default applies.
void excuse_errors_from(reading&, std::size_t first);

/// For an option of which a release accepted any value: an invalid one only causes a warning.
template <const value_type& Type>
constexpr value_type or_default() noexcept {
  value_type lenient = Type;
  lenient.read = [](reading& to, const entry& one) {
    const std::size_t first_error = to.errors.size();
    Type.read(to, one);
    excuse_errors_from(to, first_error);
  };
  return lenient;
}

}  // namespace wirebird::config
