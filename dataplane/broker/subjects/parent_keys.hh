#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/subjects/match_cache.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

namespace wirebird::broker {

/// Lets a subject that is used only once share a cached result with its siblings.
///
/// The inboxes of one client differ in their last token, and the acknowledgements of one JetStream
/// consumer in their last five. No pattern compares these tokens with a literal, so the result
/// depends only on the preceding tokens, which form the parent. One worker.
class parent_keys {
 public:
  parent_keys(const subject_hash& hash, match_cache& cache) noexcept : hash_(hash), cache_(cache) {}

  /// returns: null unless a parent is cached. requires: the subject has no literal subscription.
  [[nodiscard]] match_result* find(const match_key& subject) {
    for (std::uint8_t& tokens : tail_tokens_) {
      if (tokens == 0) break;
      const std::string_view text = without_tail(subject.text, tokens);
      if (text.empty()) continue;
      if (match_result* const found = cache_.find(key_of(text, subject.account, tokens))) {
        if (&tokens != tail_tokens_.data()) std::swap(tokens, tail_tokens_.front());
        return found;
      }
    }
    return nullptr;
  }

  /// The tokens in the last `tail_bytes` of the subject have mattered only by their number.
  /// requires: find() has failed, and the subject is literal.
  void offer(const match_key& subject, std::size_t tail_bytes, match_result& result) {
    WIREBIRD_ASSERT(result.is_literal());
    // The first token, and the second one of a system subject, select the imports that apply.
    std::size_t dot = subject.text.find('.');
    if (subject.text.starts_with('$')) dot = subject.text.find('.', dot + 1);
    if (dot == std::string_view::npos || tail_bytes == 0) return;
    const std::size_t tail = std::max(dot + 1, subject.text.size() - tail_bytes);
    const std::size_t count = protocol::count_tokens(subject.text.substr(tail));
    if (count > UINT8_MAX) return;
    const auto tokens = static_cast<std::uint8_t>(count);
    if (std::ranges::count(tail_tokens_, tokens) == 0)
      *std::find(tail_tokens_.begin(), tail_tokens_.end() - 1, 0) = tokens;
    const match_key parent = key_of(subject.text.substr(0, tail - 1), subject.account, tokens);
    if (cache_.find(parent) == nullptr) cache_.offer(parent, result);
  }

 private:
  /// returns: the subject without its last tokens; empty if one of them is empty or a wildcard.
  [[nodiscard]] static std::string_view without_tail(std::string_view subject,
                                                     unsigned tokens) noexcept {
    for (; tokens > 0 && !subject.empty(); --tokens) {
      const auto* const dot =
          static_cast<const char*>(::memrchr(subject.data(), '.', subject.size()));
      if (dot == nullptr) return {};
      const std::string_view token(dot + 1, subject.data() + subject.size());
      if (token.size() <= 1 && (token.empty() || token[0] == '*' || token[0] == '>')) return {};
      subject = {subject.data(), dot};
    }
    return subject;
  }
  [[nodiscard]] match_key key_of(std::string_view text, account_id account,
                                 std::uint8_t tokens) const noexcept {
    return {text, hash_(text, std::uint64_t{tokens} << 32U | account), account, tokens};
  }

  const subject_hash& hash_;
  match_cache& cache_;
  /// The lengths of tail that find() tries, the last successful one first; 0 ends the list.
  std::array<std::uint8_t, 4> tail_tokens_{};
};

}  // namespace wirebird::broker
