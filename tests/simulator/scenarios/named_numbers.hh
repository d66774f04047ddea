#pragma once

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <iostream>
#include <map>
#include <span>
#include <string_view>

namespace wirebird::simulator {

using named_numbers = std::map<std::string_view, unsigned>;

/// Replaces the defaults in `given` with a program's arguments of the form NAME=NUMBER. The names
/// in `positive` must not be 0. returns: false after it has printed an error.
inline bool read_numbers(int count, char** words, named_numbers& given,
                         std::initializer_list<std::string_view> positive) {
  for (const std::string_view word : std::span(words, static_cast<std::size_t>(count)).subspan(1)) {
    const std::size_t equals = word.find('=');
    const auto found = given.find(word.substr(0, equals));
    if (found != given.end() &&
        std::from_chars(word.begin() + (equals + 1), word.end(), found->second).ec == std::errc{} &&
        (found->second > 0 || std::ranges::count(positive, found->first) == 0))
      continue;
    std::cerr << words[0] << ": unknown name or bad number: " << word << "\nArguments:";
    for (const auto& [name, value] : given) std::cerr << ' ' << name << '=' << value;
    std::cerr << '\n';
    return false;
  }
  return true;
}

}  // namespace wirebird::simulator
