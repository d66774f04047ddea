#include "protocol/mapping/destination_token.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <limits>
#include <optional>
#include <span>

namespace wirebird::protocol {

namespace {

constexpr std::string_view too_few_arguments = "not enough arguments passed to the function";
constexpr std::string_view too_many_arguments = "too many arguments passed to the function";
constexpr std::string_view invalid_argument = "function argument is invalid or in the wrong format";
constexpr std::string_view white_space = " \t\n\f\r";

struct function_signature {
  std::string_view name;  ///< a capital letter may also be written in lower case
  token_function function;
  std::size_t arguments_min;
  std::size_t arguments_max;
};

constexpr std::array<function_signature, 10> function_signatures{{
    {"Wildcard", token_function::wildcard, 1, 1},
    {"Partition", token_function::partition, 1, std::numeric_limits<std::size_t>::max()},
    {"Random", token_function::random, 1, 1},
    {"Split", token_function::split, 2, 2},
    {"SplitFromLeft", token_function::split_from_left, 2, 2},
    {"SplitFromRight", token_function::split_from_right, 2, 2},
    {"SliceFromLeft", token_function::slice_from_left, 2, 2},
    {"SliceFromRight", token_function::slice_from_right, 2, 2},
    {"Left", token_function::left, 2, 2},
    {"Right", token_function::right, 2, 2},
}};

bool is_function_name(std::string_view known, std::string_view written) noexcept {
  return std::ranges::equal(known, written, [](char wanted, char given) {
    return given == wanted || (wanted <= 'Z' && given == wanted + ('a' - 'A'));
  });
}

std::string_view without_leading_space(std::string_view text) noexcept {
  return text.substr(std::min(text.find_first_not_of(white_space), text.size()));
}

std::string_view without_outer_space(std::string_view text) noexcept {
  text = without_leading_space(text);
  return text.substr(0, text.find_last_not_of(white_space) + 1);
}

std::optional<std::int32_t> signed_decimal(std::string_view text) noexcept {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  std::int32_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || stop != end) return std::nullopt;
  return number;
}

std::vector<std::string_view> function_arguments(std::string_view list) {
  std::vector<std::string_view> arguments;
  for (std::size_t comma = list.find(','); comma != std::string_view::npos;
       comma = list.find(',')) {
    arguments.push_back(list.substr(0, comma));
    list = without_leading_space(list.substr(comma + 1));
  }
  arguments.push_back(list);
  return arguments;
}

/// requires: as many arguments as the function's signature allows.
bool store_arguments(std::span<const std::string_view> arguments, destination_token& into) {
  if (into.function == token_function::split) {
    into.text = arguments.back();
    if (into.text.find(' ') != std::string::npos) return false;
    arguments = arguments.first(1);
  }
  std::vector<std::int32_t>& numbers = into.wildcards;
  for (const std::string_view argument : arguments) {
    const auto number = signed_decimal(without_outer_space(argument));
    if (!number) return false;
    numbers.push_back(*number);
  }
  if (into.function == token_function::partition || into.function == token_function::random) {
    into.number = numbers.front();
    numbers.erase(numbers.begin());
    return into.number >= 0;
  }
  if (numbers.size() == 2) {
    into.number = numbers.back();
    numbers.pop_back();
  }
  return true;
}

/// `call` is what stands between the double braces.
std::string_view parse_function_call(std::string_view call, destination_token& into) {
  const std::size_t open = call.find('(');
  const std::string_view name = without_outer_space(call.substr(0, open));
  const auto* const known = std::ranges::find_if(
      function_signatures, [name](const auto& each) { return is_function_name(each.name, name); });
  if (open == std::string_view::npos || !call.ends_with(')') || known == function_signatures.end())
    return "unknown function";
  into.function = known->function;
  const std::string_view list = call.substr(open + 1, call.size() - open - 2);
  const std::vector<std::string_view> arguments = function_arguments(list);
  if (arguments.size() < known->arguments_min ||
      (list.empty() && into.function == token_function::wildcard))
    return too_few_arguments;
  if (arguments.size() > known->arguments_max) return too_many_arguments;
  return store_arguments(arguments, into) ? std::string_view() : invalid_argument;
}

}  // namespace

std::string_view parse_destination_token(std::string_view token, destination_token& into) {
  into = {};
  if (token.size() > 4 && token.starts_with("{{") && token.ends_with("}}"))
    return parse_function_call(without_outer_space(token.substr(2, token.size() - 4)), into);
  const auto index = token.starts_with('$') ? signed_decimal(token.substr(1)) : std::nullopt;
  if (index) {
    into.function = token_function::wildcard;
    into.wildcards.push_back(*index);
  } else if (token == ">") {
    into.function = token_function::rest;
  } else {
    into.text = token;
  }
  return {};
}

std::string covering_pattern_of(std::span<const destination_token> steps) {
  using enum token_function;
  std::string pattern;
  for (const destination_token& step : steps) {
    if (!pattern.empty()) pattern += '.';
    const token_function of = step.function;
    if (of == rest || of == split || of == split_from_left || of == split_from_right ||
        of == slice_from_left || of == slice_from_right)
      return pattern += '>';
    pattern += of == literal ? std::string_view(step.text) : "*";
  }
  return pattern;
}

}  // namespace wirebird::protocol
