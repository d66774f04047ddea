#pragma once

#include <chrono>

#include <boost/json/value.hpp>

/// Prints what /findingz says, for `check` and `top`.
namespace wirebird::commands {

/// The endpoint waits up to 3 s for a stalled worker, and 2 s for a hung storage engine.
inline constexpr std::chrono::seconds findingz_limit{15};

[[nodiscard]] bool is_active_finding(const boost::json::value& finding);
/// One line for each finding, with the advice of each active kind below it if `with_advice`, and a
/// line for those that the server has left out.
void print_findings(const boost::json::value& findingz, bool with_advice);
/// A line for each server that the findings do not cover.
void print_unchecked(const boost::json::value& findingz);

}  // namespace wirebird::commands
