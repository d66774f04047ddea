// Numbers with units, as people write them on a command line.
#pragma once

#include "perf/load/figures/clock.hh"

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

namespace wirebird::load {

// The operator's fault, or a server that cannot be reached or set up: one sentence, exit code 2.
struct start_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// A limit of the server or of this process does not admit as many clients as the load has.
struct too_many_clients : start_error {
  using start_error::start_error;
};

// throws: start_error "OPTION TEXT: WHY".
[[noreturn]] void refuse(std::string_view option, std::string_view text, std::string_view why);

// "16", "4k", "2KiB", "1M": decimal suffixes k M G, binary ones KiB MiB GiB. throws: start_error.
[[nodiscard]] std::uint64_t parse_quantity(std::string_view text, std::string_view option);
// "250ms", "2s", "1.5s", "1m30s"; a bare number is seconds. throws: start_error.
[[nodiscard]] nanoseconds parse_duration(std::string_view text, std::string_view option);

// A quantity within limits. throws: start_error that names them.
template <typename Number>
[[nodiscard]] Number parse_bounded(std::string_view text, std::string_view option, Number least,
                                   Number most) {
  const std::uint64_t number = parse_quantity(text, option);
  if (number < static_cast<std::uint64_t>(least) || number > static_cast<std::uint64_t>(most)) {
    refuse(option, text, "between " + std::to_string(least) + " and " + std::to_string(most));
  }
  return static_cast<Number>(number);
}

}  // namespace wirebird::load
