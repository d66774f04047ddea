#include "dataplane/lame_duck/request_ledger.hh"

#include <algorithm>

namespace wirebird::lame_duck {

using namespace std::chrono_literals;

/// About 10 MiB for a worker. Answered requests keep up to half of the entries.
constexpr std::size_t entries_max = 65'536;
constexpr std::uint32_t open_max = 4096;  ///< leaves entries for the other clients
/// Fewer requests come close together, or stay unanswered, by chance.
constexpr std::uint32_t busy_requests_min = 4;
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
  for (; !entries_.empty() && entries_.front().began + grace_ <= now; entries_.pop_front()) {
    entry& oldest = entries_.front();
    history& of = *oldest.of;
    if (oldest.open > 0) of.has_unanswered = true;
    if (oldest.open > 0 || oldest.extra_answers < of.extra_answers_max)
      of.has_left_unfinished = true;
    of.open -= oldest.open;
    remove_from_unfinished(oldest);
    index_.erase(oldest.key);
  }
}

member_profile request_ledger::profile_of(std::uint64_t client, instant now) {
  const history& of = clients_[client][member];
  if (of.requests == 0) return {.is_busy = of.has_plain_jobs, .answer_time = answer_time(of)};
  const instant known_at = of.first + grace_;
  const duration expected = answer_time(of);
  // The time on standby does not count. If even the slowest answer takes less than half of the time
  // between two requests, the member can do the work of another one too.
  const duration watched = std::max(of.last, std::min(now, known_at)) - of.first;
  const bool is_busy =
      of.requests >= busy_requests_min &&
      (of.has_answered() ? of.longest_answer > watched / of.requests / 2 : of.has_unanswered);
  // Two grace periods show whether a member leaves requests unfinished as a rule.
  const bool is_undecided = !of.has_left_unfinished && now < known_at + grace_;
  return {.is_irregular = of.is_irregular(),
          .is_busy = is_busy,
          .is_mostly_idle = !is_busy && watched >= busy_requests_min * expected,
          .has_overdue_request =
              is_undecided && !of.unfinished.empty() && now > of.unfinished.front() + expected,
          .known_at = known_at,
          .answer_time = expected};
}

/// A request may wait for the slowest one so far, and then take as long itself.
duration request_ledger::answer_time(const history& of) const noexcept {
  if (of.has_untracked && of.has_answered()) return grace_;
  return std::min(std::max(2 * of.longest_answer, answer_time_min), grace_);
}

instant request_ledger::expected_end(const history& of) const noexcept {
  const duration expected = answer_time(of);
  // If the number of answers varies, it does not show that a request is finished.
  if (of.has_left_unfinished && of.extra_answers_max > 0) return of.last + expected;
  const instant newest = of.unfinished.empty() ? instant::min() : of.unfinished.back();
  return std::max(of.last_uncertain + expected,
                  newest + (of.has_left_unfinished ? expected : grace_));
}

bool request_ledger::may_owe_answer(std::uint64_t client, instant now) {
  const history& of = clients_[client][member];
  if (of.requests == 0) return false;
  if (now < of.first + grace_) return true;
  if (of.is_hurried) return now < expected_end(of);
  return of.open > 0 || (of.is_irregular() && now < of.last + grace_);
}

request_state request_ledger::state_of(std::uint64_t client, instant since, instant now) {
  request_state state = request_state::idle;
  for (const history& of : clients_[client]) {
    if (of.has_unanswered && !of.has_answered()) continue;
    const bool may_add_answer =
        of.extra_answers_max > 0 && now < of.last + of.longest_answer * 5 / 4;
    if (of.is_hurried ? now >= expected_end(of) : of.open == 0 && !may_add_answer) continue;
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
  const std::uint64_t key = key_of(request.client, as, request.reply);
  const auto [known, is_new] = index_.try_emplace(key);
  if (is_new) known->second = entries_.insert(entries_.end(), {key, &of});
  entries_.splice(entries_.end(), entries_, known->second);
  entry& newest = entries_.back();
  newest.began = request.now;
  newest.extra_answers = 0;
  ++newest.open;
  ++newest.of->open;
  remove_from_unfinished(newest);
  std::list<instant>& unfinished = newest.of->unfinished;
  if (as == member) newest.in_unfinished = unfinished.insert(unfinished.end(), request.now);
}

void request_ledger::add_answers(role as, const message& answer, std::uint32_t count) {
  const auto known = index_.find(key_of(answer.client, as, answer.subject));
  if (known == index_.end()) return;
  entry& request = *known->second;
  history& of = *request.of;
  const std::uint32_t first_answers = std::min(count, request.open);
  of.open -= first_answers;
  request.open -= first_answers;
  request.extra_answers += count - first_answers;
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
  entries_.erase(known->second);
  index_.erase(known);
}

bool request_ledger::remove_from_unfinished(entry& request) noexcept {
  if (!request.in_unfinished) return false;
  request.of->unfinished.erase(*request.in_unfinished);
  request.in_unfinished.reset();
  return true;
}

}  // namespace wirebird::lame_duck
