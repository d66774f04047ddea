#include "dataplane/broker/flow/flush_queue.hh"

#include "dataplane/broker/flow/subscriber.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/stream/work_budget.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// A connection whose last flush had fewer messages is sparse.
constexpr std::size_t gathered_messages_min = 3;
/// Gathered output is due at this size or age.
constexpr std::size_t gathered_bytes_max = 224 * 1024;
constexpr duration gathered_time_max = std::chrono::milliseconds(3);
/// Beyond this sum, gathered output leaves the processor's cache, which costs more than it saves.
constexpr std::size_t gathered_total_max = 640 * 1024;
/// Output of this size does not wait for a slice of time.
constexpr std::size_t urgent_bytes_min = 320 * 1024;
/// Output that waits by our choice must not make its subscriber look slow.
constexpr std::uint64_t deferred_fraction_of_pending = 16;

list_hook<touched_tag>& flush_hook(subscriber& one) noexcept {
  return one;
}

bool has_several_messages(const subscriber& one) noexcept {
  return one.unflushed_messages() >= gathered_messages_min;
}

void flush_and_charge(subscriber& next, std::size_t& left, instant now) {
  left -= std::min(left, flush_cost_bytes + next.unflushed_bytes());
  next.deferred_since = has_several_messages(next) ? now : instant{};
  next.flush(now);
}

/// returns: the unflushed bytes of the first connections in the line, which have waited longest.
std::size_t bytes_at_front(intrusive_list<subscriber, touched_tag>& waiting) noexcept {
  constexpr std::size_t visits_max = 64;
  intrusive_list<subscriber, touched_tag> visited;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < visits_max && !waiting.empty(); ++i) {
    bytes += waiting.front().unflushed_bytes();
    visited.push_back(waiting.pop_front());
  }
  visited.splice_back(waiting);
  waiting.splice_back(visited);
  return bytes;
}

}  // namespace

flush_queue::flush_queue(const options& rules) noexcept : rules_(rules) {}

void flush_queue::add(subscriber& touched) noexcept {
  if (touched.flushes_as > flush_class::fresh) flush_hook(touched).unlink();
  if (!flush_hook(touched).is_linked()) prompt_.push_back(touched);
  touched.flushes_as = flush_class::urgent;
}

void flush_queue::add_messages(subscriber& touched) noexcept {
  if (!flush_hook(touched).is_linked()) {
    touched.flushes_as = flush_class::fresh;
    prompt_.push_back(touched);
  } else if (touched.flushes_as == flush_class::gathered) {
    on_gathered_more(touched);
  } else if (touched.flushes_as == flush_class::bulk) {
    add(touched);
  }
}

void flush_queue::add_bulk(subscriber& touched, instant now) noexcept {
  if (!flush_hook(touched).is_linked()) {
    touched.flushes_as = flush_class::bulk;
    touched.deferred_since = now;
    bulk_.push_back(touched);
    may_have_deferred_ = true;
  } else if (touched.flushes_as == flush_class::bulk) {
    if (touched.unflushed_bytes() >= bulk_bytes_max) make_full(touched);
  } else if (touched.flushes_as == flush_class::gathered) {
    on_gathered_more(touched);
  }
}

std::size_t flush_queue::deferred_bytes_max() const noexcept {
  return std::min<std::size_t>(urgent_bytes_min, rules_.max_pending / deferred_fraction_of_pending);
}

void flush_queue::on_gathered_more(subscriber& one) noexcept {
  if (one.unflushed_bytes() >= deferred_bytes_max())
    add(one);
  else if (one.unflushed_bytes() >= gathered_bytes_max)
    make_full(one);
}

void flush_queue::make_full(subscriber& one) noexcept {
  if (one.deferred_since == never) return;
  flush_hook(one).unlink();
  one.deferred_since = never;
  (one.flushes_as == flush_class::bulk ? full_ : late_).push_back(one);
}

void flush_queue::run(instant now, bool more_follows, stream::work_budget& budget) {
  std::size_t left = rules_.flush_budget_bytes;
  if (budget.has_bulk_input()) sort_prompt(left, now, budget);
  while (!prompt_.empty() && left > 0) flush_and_charge(prompt_.pop_front(), left, now);
  is_behind_ = !prompt_.empty();
  if (may_have_deferred_) run_deferred(left, now, more_follows, budget);
}

void flush_queue::sort_prompt(std::size_t& left, instant now, const stream::work_budget& budget) {
  if (prompt_.empty()) return;
  const instant deadline = budget.read_clock() + budget.slice();
  bool has_time = true;
  while (!prompt_.empty() && left > 0) {
    subscriber& next = prompt_.pop_front();
    const bool may_wait = next.flushes_as == flush_class::fresh && !next.has_policy() &&
                          next.unflushed_bytes() < deferred_bytes_max();
    const bool is_busy = next.deferred_since > now - bulk_wait_max &&
                         (has_several_messages(next) || !budget.has_sparse_input());
    if (!may_wait || (has_time && !is_busy)) {
      flush_and_charge(next, left, now);
      has_time = has_time && budget.read_clock() < deadline;
      continue;
    }
    next.flushes_as = flush_class::gathered;
    next.deferred_since = is_busy ? now : never;
    (is_busy ? gathering_ : late_).push_back(next);
    may_have_deferred_ = true;
    on_gathered_more(next);
  }
}

void flush_queue::run_deferred(std::size_t left, instant now, bool more_follows,
                               stream::work_budget& budget) {
  const auto is_due = [now](line& waiting, bool grows, duration longest) {
    return !waiting.empty() && (!grows || now - waiting.front().deferred_since >= longest);
  };
  std::size_t total = bytes_at_front(gathering_);
  // Only small outputs wait for input that has not arrived yet.
  const auto may_grow = [&] {
    return budget.expects_input() && total < gathered_total_max &&
           (budget.has_input_left() || gathering_.front().unflushed_bytes() < bulk_bytes_max);
  };
  while (!gathering_.empty() && is_due(gathering_, may_grow(), gathered_time_max)) {
    subscriber& next = gathering_.pop_front();
    total -= std::min(total, next.unflushed_bytes());
    make_full(next);
  }
  const auto is_bulk_due = [&] {
    if (more_follows || bulk_.empty()) return is_due(bulk_, true, bulk_wait_max);
    const bool is_busy = has_several_messages(bulk_.front());
    return is_due(bulk_, is_busy && budget.has_input_left(), gathered_time_max);
  };
  // Steady prompt output must not starve the others.
  if (!full_.empty() || !late_.empty()) left = std::max(left, rules_.flush_budget_bytes / 4);
  const std::size_t granted = left;
  const instant deadline = budget.read_clock() + budget.slice() * 2 / 3;
  while (left > 0 && (!late_.empty() || !full_.empty() || is_bulk_due())) {
    if (!late_.empty()) flush_and_charge(late_.pop_front(), left, now);
    if (!full_.empty()) flush_and_charge(full_.pop_front(), left, now);
    if (left > 0 && is_bulk_due()) flush_and_charge(bulk_.pop_front(), left, now);
    if (budget.read_clock() >= deadline) break;
  }
  is_behind_ = is_behind_ || !full_.empty() || is_bulk_due();
  may_have_deferred_ = !full_.empty() || !late_.empty() || !bulk_.empty() || !gathering_.empty();

  // Backlogged input waits for large outputs, but only until one budget of bytes has been flushed.
  round_bytes_ += granted - left;
  const bool has_large =
      !full_.empty() || (!late_.empty() && late_.front().unflushed_bytes() >= flush_cost_bytes);
  budget.set_output_behind(has_large && left > 0 && round_bytes_ < rules_.flush_budget_bytes);
  if (!budget.is_output_behind()) round_bytes_ = 0;
}

}  // namespace wirebird::broker
