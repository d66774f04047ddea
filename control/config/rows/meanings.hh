#pragma once

#include "control/config/rows/row.hh"

#include <set>
#include <string>
#include <vector>

/// Canonical forms, which are equal for two spellings of the same value. A reload compares them, so
/// that it refuses only a change of meaning. None of them looks at files or resolves names.
namespace wirebird::config {

/// The address of a listener. All forms of "every address" are equal.
[[nodiscard]] std::string canonical_host(const std::string&);
/// An absolute path without `.` and repeated or trailing slashes; empty for an empty one.
[[nodiscard]] std::string canonical_path(const std::string&);
/// ADDRESS/LENGTH for each network, without the bits of the host.
[[nodiscard]] std::set<std::string> canonical_networks(const std::vector<std::string>&);
/// Whether the networks include every address of both families.
[[nodiscard]] bool has_every_address(const std::vector<std::string>& networks);

/// The entries of a list whose order and repetitions mean nothing.
[[nodiscard]] inline std::set<std::string> as_set(const std::vector<std::string>& list) {
  return {list.begin(), list.end()};
}

template <auto Canonical, auto... Path>
[[nodiscard]] bool has_same_form(const options& now, const options& next) {
  return Canonical((now.*....*Path)) == Canonical((next.*....*Path));
}

/// For a row: the option is unchanged if `Canonical` returns the same for the member that `Path`
/// leads to, or for the whole options without a path.
template <auto Canonical, auto... Path>
inline constexpr unchanged_if compared_as(&has_same_form<Canonical, Path...>);

}  // namespace wirebird::config
