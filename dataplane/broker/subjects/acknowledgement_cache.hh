#pragma once

#include "dataplane/broker/subjects/match_result.hh"
#include "protocol/subject.hh"

#include <cstddef>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// The subject of each JetStream acknowledgement is unique, so match_cache would never have it. But
/// those of one consumer differ only in their last tokens, where patterns have wildcards. This
/// keeps the last result for all such subjects. One worker.
class acknowledgement_cache {
 public:
  [[nodiscard]] static bool serves(std::string_view subject) noexcept {
    return subject.starts_with("$JS.ACK.");
  }

  /// returns: null unless the result that is kept is also that of this subject.
  [[nodiscard]] match_result* find(std::string_view subject, account_id account) const noexcept {
    if (!result_ || result_->account() != account || !subject.starts_with(front_)) return nullptr;
    const std::string_view tail = subject.substr(front_.size());
    const bool fits =
        protocol::count_tokens(tail) == tail_tokens_ && protocol::is_well_formed(tail);
    return fits ? &*result_ : nullptr;
  }
  /// The tokens in the last `tail_bytes` of the subject have mattered only by their number.
  void offer(std::string_view subject, std::size_t tail_bytes, const match_ref& result) {
    if (tail_bytes == 0 || has_literals_) return;
    front_.assign(subject.substr(0, subject.size() - tail_bytes));
    tail_tokens_ = protocol::count_tokens(subject.substr(front_.size()));
    result_ = result;
  }

  /// A subscription to this subject was added or removed. One to a single acknowledgement has no
  /// practical use, so it simply turns this cache off for good.
  void on_literal_change(std::string_view subject) noexcept {
    if (!serves(subject)) return;
    has_literals_ = true;
    clear();
  }
  void clear() noexcept { result_ = match_ref(); }

 private:
  std::string front_;  ///< empty, or ends with a dot
  std::size_t tail_tokens_ = 0;
  match_ref result_;
  bool has_literals_ = false;
};

}  // namespace wirebird::broker
