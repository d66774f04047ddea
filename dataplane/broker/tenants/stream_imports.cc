#include "dataplane/broker/tenants/stream_imports.hh"

#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::broker {
namespace {

/// So few imports are compared with a pattern faster than they are searched.
constexpr std::size_t compared_imports_max = 4;

/// returns: the token that begins at this offset, or an empty text behind the last one.
std::string_view token_at_offset(std::string_view pattern, std::size_t offset) noexcept {
  pattern.remove_prefix(std::min(offset, pattern.size()));
  return pattern.substr(0, protocol::first_token_size(pattern));
}

/// Orders patterns by their first different token, so a pattern precedes its continuations.
bool precedes_by_tokens(std::string_view one, std::string_view other) noexcept {
  const auto rank = [](char each) { return each == '.' ? -1 : static_cast<unsigned char>(each); };
  return std::ranges::lexicographical_compare(one, other, {}, rank, rank);
}

}  // namespace

stream_imports::stream_imports(std::vector<stream_source> sources) : all_(std::move(sources)) {
  by_tokens_.reserve(all_.size());
  for (const stream_source& each : all_)
    by_tokens_.push_back({each.rule->local(), static_cast<std::uint32_t>(by_tokens_.size())});
  std::ranges::sort(by_tokens_, precedes_by_tokens, &entry::local);
}

std::vector<const stream_source*> stream_imports::overlapping(std::string_view pattern) const {
  /// Imports with equal first tokens, which overlap as many tokens of the pattern.
  struct branch {
    std::span<const entry> imports;
    std::size_t import_offset = 0;  ///< of their next tokens
    std::size_t pattern_offset = 0;
  };
  std::vector<const stream_source*> found;
  std::vector<branch> branches;
  const auto add_overlapping = [&](std::span<const entry> candidates) {
    for (const entry& each : candidates)
      if (protocol::overlap(pattern, each.local)) found.push_back(&all_[each.position]);
  };
  const auto postpone = [&](const branch& next) {
    if (next.imports.size() <= compared_imports_max) return add_overlapping(next.imports);
    branches.push_back(next);
  };
  postpone({by_tokens_});
  while (!branches.empty()) {
    const branch at = branches.back();
    branches.pop_back();
    const std::string_view wanted = token_at_offset(pattern, at.pattern_offset);
    const auto token_of = [&](const entry& one) {
      return token_at_offset(one.local, at.import_offset);
    };
    /// returns: the number of imports with this token.
    const auto follow = [&](std::string_view token) {
      const std::span<const entry> next(std::ranges::equal_range(at.imports, token, {}, token_of));
      if (token.empty() || token == ">")
        add_overlapping(next);
      else
        postpone(
            {next, at.import_offset + token.size() + 1, at.pattern_offset + wanted.size() + 1});
      return next.size();
    };
    if (wanted == ">") {
      add_overlapping(at.imports);
    } else if (wanted == "*") {
      for (std::size_t i = 0; i < at.imports.size();) i += follow(token_of(at.imports[i]));
    } else {
      follow(wanted);
      if (wanted.empty()) continue;
      follow("*");
      follow(">");
    }
  }
  std::ranges::sort(found);
  return found;
}

}  // namespace wirebird::broker
