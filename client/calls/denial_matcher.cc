#include "client/calls/denial_matcher.hh"

#include "client/connection.hh"
#include "client/server_errors.hh"
#include "dataplane/base/check.hh"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace wirebird::client {

namespace {

/// Most replies are quicker than this, and slow ones cost at most 20 PINGs a second.
constexpr std::chrono::milliseconds confirmation_delay{50};
/// Beside one error for each call, so many errors about other messages are held.
constexpr std::size_t other_errors_max = 1024;

std::string_view subject_of(const call* one) noexcept {
  return one->subject;
}

std::size_t hash_of(const call& one) noexcept {
  return std::hash<std::string>()(one.subject);
}

/// `calls` is sorted by subject.
std::span<call* const> calls_named_by(std::string_view error, std::span<call* const> calls) {
  std::string_view subject = unescaped_subject_in(error);
  if (subject.empty()) {
    const auto found = std::ranges::find_if(
        calls, [error](const call* each) { return names_subject(error, each->subject); });
    if (found == calls.end()) return {};
    subject = (*found)->subject;
  }
  return std::ranges::equal_range(calls, subject, {}, subject_of);
}

}  // namespace

void denial_matcher::on_request(clock::time_point now) noexcept {
  if (transport_.is_holding()) return;
  sent_ = calls_.last_number();
  if (deadline_ != clock::time_point::max()) return;
  watched_ = sent_;
  deadline_ = now + confirmation_delay;
}

void denial_matcher::on_reply(const call& answered) noexcept {
  // The held errors may be about the requests that this reply would confirm.
  if (holds_errors()) return;
  confirmed_ = std::clamp(answered.number, confirmed_, sent_);
  if (has_unconfirmed()) return;
  deadline_ = clock::time_point::max();
  forget_confirmed();
}

void denial_matcher::on_call_lost(const call& lost) {
  if (lost.number > confirmed_) lost_.push_back({lost.number, hash_of(lost)});
}

void denial_matcher::forget_confirmed() noexcept {
  std::erase_if(lost_, [this](const lost_request& each) { return each.number <= confirmed_; });
}

void denial_matcher::advance(clock::time_point now) {
  if (now < deadline_) return;
  deadline_ = clock::time_point::max();
  forget_confirmed();
  if (!has_unconfirmed()) return;
  if (confirmed_ < watched_ && fence_ping_ == 0) return open_fence();
  watched_ = sent_;
  deadline_ = now + confirmation_delay;
}

void denial_matcher::open_fence() {
  fence_ping_ = transport_.ping();
  fenced_ = sent_;
  fence_follows_others_ = transport_.take_other_output();
}

bool denial_matcher::take(std::string_view error) {
  if (!has_unconfirmed() || !is_about_publish(error) ||
      error_count_ >= calls_.size() + lost_.size() + other_errors_max)
    return false;
  if (fence_ping_ == 0) open_fence();
  ++errors_[std::string(error)];
  ++error_count_;
  return true;
}

void denial_matcher::on_pong() {
  if (fence_ping_ != 0 && transport_.is_answered(fence_ping_))
    settle(fenced_, fence_follows_others_);
}

void denial_matcher::on_connection_end(bool keeps_held) {
  settle(sent_, true);
  sent_ = calls_.last_number();
  if (!keeps_held) confirmed_ = sent_;
}

void denial_matcher::settle(std::uint64_t last, bool may_be_of_others) {
  WIREBIRD_ASSERT(last <= sent_ && (fence_ping_ != 0 || !holds_errors()));
  if (holds_errors()) deny_calls(last, may_be_of_others);
  const auto unmatched = std::exchange(errors_, {});
  error_count_ = 0;
  fence_ping_ = 0;
  confirmed_ = std::max(confirmed_, last);
  forget_confirmed();
  for (auto [text, count] : unmatched)
    for (; count > 0; --count) transport_.report_error(text);
}

void denial_matcher::deny_calls(std::uint64_t last, bool may_be_of_others) {
  std::vector<call*> suspects;
  for (call* const each : calls_.waiting())
    if (each->number > confirmed_ && each->number <= last) suspects.push_back(each);
  std::ranges::sort(suspects, {},
                    [](const call* each) { return std::pair(subject_of(each), each->number); });
  std::vector<std::size_t> lost;
  for (const lost_request& each : lost_)
    if (each.number > confirmed_ && each.number <= last) lost.push_back(each.subject_hash);
  std::ranges::sort(lost);
  const auto is_waiting = [](const call* each) { return each->now == call::state::waiting; };
  for (auto& [text, count] : errors_) {
    const std::span<call* const> named = calls_named_by(text, suspects);
    if (named.empty() || !is_waiting(named.front()) ||
        named.size() + std::ranges::equal_range(lost, hash_of(*named.front())).size() > count)
      continue;
    const failure why = refusal(text);
    for (call* const each : named) calls_.fail(*each, WIREBIRD_DENIED, why.what());
    count -= named.size();
    error_count_ -= named.size();
  }
  // After a mapping, the error names the new subject.
  std::erase_if(suspects, std::not_fn(is_waiting));
  if (may_be_of_others || suspects.size() + lost.size() != error_count_) return;
  for (auto& [text, count] : errors_)
    for (; count > 0 && !suspects.empty(); --count, suspects.pop_back())
      calls_.fail(*suspects.back(), WIREBIRD_DENIED, refusal(text).what());
}

}  // namespace wirebird::client
