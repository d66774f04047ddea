#include "dataplane/lame_duck/request_ledger.hh"

#include <algorithm>

namespace wirebird::lame_duck {

using namespace std::chrono_literals;

/// About 10 MiB for a worker. Answered requests keep up to half of the entries.
constexpr std::size_t entries_max = 65'536;
constexpr std::uint32_t open_max = 4096;  ///< leaves entries for the other clients
/// Fewer requests come close together, or stay unanswered, by chance.
constexpr std::uint32_t busy_requests_min = 4;
/// Fewer requests get the same number of answers by chance.
constexpr std::uint32_t equal_requests_min = 8;
/// A member that skips so many requests is unlikely to reach a moment without an overdue one.
constexpr std::uint64_t unanswered_max = 32;
/// Even the fastest service pauses for so long, for example to collect garbage.
constexpr duration answer_time_min = 250ms;

void request_ledger::on_published(const message& sent, std::uint32_t count) {
  for (const role as : {member, subscriber}) add_answers(as, sent, count);
  if (!sent.reply.empty()) add_request(requester, sent);
}

void request_ledger::on_delivered(const message& received, bool is_for_queue) {
  add_answers(requester, received, 1);
  if (!received.reply.empty())
    add_request(is_for_queue ? member : subscriber, received);
  else if (is_for_queue)
    clients_[received.client][member].has_plain_jobs = true;
}

void request_ledger::expire(instant now) {
  while (auto* const overdue = entries_.overdue(grace_, now)) {
    entry& oldest = *overdue;
    history& of = *oldest.of;
    of.unanswered += oldest.open;
    if (oldest.open > 0 || oldest.extra_answers < of.extra_answers_max)
      of.has_left_unfinished = true;
    of.open -= oldest.open;
    remove_from_unfinished(oldest);
    entries_.erase(overdue->key);
  }
}

member_profile request_ledger::profile_of(std::uint64_t client, instant now) {
  const history& of = clients_[client][member];
  const duration expected = answer_time(of);
  const bool busy = is_busy(of, now);
  if (of.requests == 0) return {.is_busy = busy, .answer_time = expected};
  return {.is_irregular = of.is_irregular(),
          .is_busy = busy,
          .is_mostly_idle = !busy && now >= of.first + busy_requests_min * expected,
          .has_overdue_request = has_overdue_request(of, now),
          .known_at = of.first + grace_,
          .answer_time = expected};
}

bool request_ledger::is_busy(const history& of, instant now) const noexcept {
  // Nothing shows how long a job without an answer takes.
  if (of.has_plain_jobs) return true;
  if (of.requests < busy_requests_min) return false;
  if (!of.has_answered()) return of.unanswered > 0;
  // The time on standby does not count.
  const duration watched = std::max(of.last, std::min(now, of.first + grace_)) - of.first;
  // At its slowest, the member would work for more than half of the time between two requests.
  return of.longest_answer > watched / of.requests / 2;
}

bool request_ledger::has_overdue_request(const history& of, instant now) const noexcept {
  const bool shares_reply_subjects = of.open != of.unfinished.size();
  if (of.open == 0 || !of.has_answered() || of.extra_answers_max > 0 || shares_reply_subjects ||
      of.unanswered > unanswered_max)
    return false;
  const instant oldest = of.unfinished.front();
  const bool is_slow = now > oldest + answer_time(of);
  // Several open requests without a later answer are those of a member that hangs.
  return oldest < of.last_answered ? is_slow || !of.has_reordered : is_slow && of.open == 1;
}

/// A request may wait for the slowest one so far. If the member keeps up, the work on it then takes
/// less than the mean time between two requests.
duration request_ledger::answer_time(const history& of) const noexcept {
  if (!of.has_answered()) return std::min(answer_time_min, grace_);
  if (of.has_untracked) return grace_;
  const duration mean_gap = std::max(of.last - of.first, grace_) / std::max(of.requests, 1U);
  // A burst makes the mean gap too short, and no work has taken longer than the slowest answer.
  const duration work = std::clamp(mean_gap, of.longest_answer / 4, of.longest_answer);
  return std::min(std::max(of.longest_answer + work, answer_time_min), grace_);
}

instant request_ledger::expected_end(const history& of, instant now) const noexcept {
  const duration limit = of.is_hurried ? answer_time(of) : grace_;
  // The number of answers shows that a request is finished only if that number does not vary.
  if (of.has_left_unfinished && of.extra_answers_max > 0) return of.last + limit;
  const bool has_known_number = of.extra_answers_max == 0 || of.requests >= equal_requests_min;
  if (of.is_irregular() && !of.is_hurried && !(has_known_number && is_busy(of, now)))
    return of.last + grace_;
  const instant newest = of.unfinished.empty() ? instant::min() : of.unfinished.back();
  return std::max(of.last_uncertain + limit, newest + (of.has_left_unfinished ? limit : grace_));
}

bool request_ledger::may_owe_answer(std::uint64_t client, instant now) {
  const history& of = clients_[client][member];
  return of.requests > 0 && now < std::max(of.first + grace_, expected_end(of, now));
}

request_state request_ledger::state_of(std::uint64_t client, instant since, instant now) {
  request_state state = request_state::idle;
  const auto& histories = clients_[client];
  for (const role as : {member, subscriber, requester}) {
    const history& of = histories[as];
    if (of.unanswered > 0 && !of.has_answered()) continue;
    // A further answer may come a little later than the slowest one so far.
    const bool may_add_answer =
        of.extra_answers_max > 0 && now < of.last + of.longest_answer * 5 / 4;
    if (of.open == 0 && !may_add_answer) continue;
    if (as == member && now >= expected_end(of, now)) continue;
    if (of.last_answered > since) return request_state::continuous;
    state = request_state::waiting;
  }
  return state;
}

void request_ledger::add_request(role as, const message& request) {
  history& of = clients_[request.client][as];
  of.first = std::min(of.first, request.now);
  of.last = request.now;
  if (of.requests < UINT32_MAX) ++of.requests;
  if (of.open >= open_max || entries_.size() >= entries_max || port_.is_heap_full()) {
    of.has_untracked = true;
    of.last_uncertain = request.now;
    return;
  }
  entry& newest = entries_.begin(key_of(request.client, as, request.reply), request.now);
  if (newest.of == nullptr) newest.of = &of;
  newest.extra_answers = 0;
  ++newest.open;
  ++newest.of->open;
  remove_from_unfinished(newest);
  std::list<instant>& unfinished = newest.of->unfinished;
  if (as == member) newest.in_unfinished = unfinished.insert(unfinished.end(), request.now);
}

void request_ledger::add_answers(role as, const message& answer, std::uint32_t count) {
  auto* const known = entries_.find(key_of(answer.client, as, answer.subject));
  if (known == nullptr) return;
  auto& request = *known;
  history& of = *request.of;
  const std::uint32_t first_answers = std::min(count, request.open);
  of.open -= first_answers;
  request.open -= first_answers;
  request.extra_answers += count - first_answers;
  if (request.began < of.last_answered) of.has_reordered = true;
  of.last_answered = std::max(of.last_answered, request.began);
  of.longest_answer = std::max(of.longest_answer, answer.now - request.began);
  if (request.open > 0) return;
  if (request.extra_answers > of.extra_answers_max) {
    of.extra_answers_max = request.extra_answers;
    of.last_uncertain = of.last;
  }
  if (request.extra_answers == of.extra_answers_max) remove_from_unfinished(request);
  // The entry stays if there is room, so that a further answer is noticed.
  if (request.began == of.first || entries_.size() < entries_max / 2) return;
  if (remove_from_unfinished(request)) of.last_uncertain = of.last;
  entries_.erase(request.key);
}

bool request_ledger::remove_from_unfinished(entry& request) noexcept {
  if (!request.in_unfinished) return false;
  request.of->unfinished.erase(*request.in_unfinished);
  request.in_unfinished.reset();
  return true;
}

}  // namespace wirebird::lame_duck
