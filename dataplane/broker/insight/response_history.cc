#include "dataplane/broker/insight/response_history.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

std::uint64_t elapsed_ns(instant since, instant now) noexcept {
  return since < now ? static_cast<std::uint64_t>((now - since).count()) : 0;
}

bool has_counts(const protocol::plane::response_counts& of) noexcept {
  return of.requests != 0 || of.unanswered != 0 || of.samples != 0;
}

}  // namespace

void response_history::add_requests(std::uint64_t count, instant now) noexcept {
  if (count == 0) return;
  requests_ += count;
  current_.requests += count;
  last_request_ = now;
}

void response_history::on_answer(duration took, std::uint64_t weight, bool has_later_sample,
                                 instant now) noexcept {
  constexpr int answers_to_forget = 64;
  // Its first answer shows that the service is slower than was assumed, and not that it has failed.
  if (!has_answered_ && took >= patience_min)
    unanswered_ = current_.unanswered = earlier_.unanswered = 0;
  has_answered_ = true;
  slowest_ = std::max(took, slowest_ - slowest_ / answers_to_forget);
  unanswered_in_a_row_ = 0;
  waits_since_ = has_later_sample ? now : never;
  ++current_.samples;
  current_.answered[protocol::plane::response_bucket(elapsed_ns(now - took, now))] +=
      static_cast<std::uint32_t>(weight);
}

void response_history::on_unanswered(std::uint64_t weight) noexcept {
  unanswered_ += weight;
  unanswered_in_a_row_ += weight;
  current_.unanswered += weight;
}

duration response_history::patience() const noexcept {
  return std::clamp(2 * slowest_, patience_min, patience_max);
}

bool response_history::end_window(instant now) noexcept {
  const bool may_have_changed =
      has_counts(current_) || has_counts(earlier_) || waits_since_ != never;
  if (now - current_began_ >= generation) {
    earlier_ = std::exchange(current_, {});
    earlier_began_ = std::exchange(current_began_, now);
  }
  return may_have_changed;
}

void response_history::describe(protocol::plane::response_row& row, instant now) const noexcept {
  row.has_answered = has_answered_ ? 1 : 0;
  row.requests = requests_;
  row.unanswered = unanswered_;
  row.unanswered_in_a_row = unanswered_in_a_row_;
  row.waiting_ns = elapsed_ns(waits_since_, now);
  row.period_ns = elapsed_ns(earlier_began_, now);
  row.recent = current_;
  row.recent += earlier_;
}

}  // namespace wirebird::broker
