#include "dataplane/broker/lame_duck/lame_duck.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/lame_duck/queue_handover.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/link/links.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

constexpr duration lame_duck_step = 2ms;
/// Each of these clients may cost a system call.
constexpr std::size_t clients_per_step = 32;
/// With its jitter of a quarter, the next turn comes within a second.
constexpr duration turn_interval_max = 800ms;
/// A client is quiet after so long without a message in either direction.
constexpr duration quiet_time = 50ms;
/// After so long without such a pause, the moment between two messages has to do.
constexpr duration pause_wait_max = 500ms;
/// A link that takes no output for so long is not expected to confirm it.
constexpr duration receipt_wait_max = 5s;
/// A transport learns of the end of a connection only when it polls, as it does between searches.
constexpr std::uint64_t empty_searches_min = 2;

/// Looks at the first few subscriptions only.
bool has_inbox(client_session& client) {
  constexpr std::size_t slots = 64;
  bool is_found = false;
  static_cast<void>(client.subscribed().index().visit_some(0, slots, [&](const subscription& one) {
    is_found = is_found || plain_subject(one.subject->text()).starts_with("_INBOX");
  }));
  return is_found;
}

}  // namespace

lame_duck::lame_duck(const collaborators& with, const session_list& sessions, links& all_links,
                     queue_handover& handover, duration grace, duration length, instant now)
    : with_(with),
      sessions_(sessions),
      links_(all_links),
      handover_(handover),
      grace_(grace),
      end_(now + grace + length),
      cutoff_(end_ - std::min(last_input_time_max, length / 8)),
      last_turn_(cutoff_ - (end_ - cutoff_)),
      next_turn_(now + grace),
      to_watch_(sessions.size()) {
  handover_.add_server(grace, now);
  list_clients();
  with_.timers.arm(*this, now);
}

lame_duck_progress lame_duck::progress() const noexcept {
  return {with_.open_clients, handover_.standby_members(), missing_receipts_,
          with_.counts.lame_duck_timeouts.value(), stage_ == stage::finished};
}

void lame_duck::list_clients() {
  for (const auto& each : sessions_)
    if (each->is_open()) waiting_.push_back(each->id());
  std::ranges::sort(waiting_);
  not_handed_over_ = waiting_.size();
  const auto count = static_cast<duration::rep>(waiting_.size());
  interval_ = std::clamp<duration>((last_turn_ - next_turn_) / (count + 1), 1us, turn_interval_max);
}

client_session* lame_duck::find(std::uint64_t id) const noexcept {
  client_session* const found = with_.find_client(id);
  return found != nullptr && found->is_open() ? found : nullptr;
}

bool lame_duck::is_passed_on(std::uint64_t& mark) noexcept {
  if (mark == 0 && with_.fanouts.has_unfinished()) return false;
  if (with_.peers.alone()) return true;
  worker_barriers& others = with_.peers.barriers();
  if (mark == 0) {
    mark = others.next_change();
    others.request(mark);
  }
  return others.is_known(mark);
}

void lame_duck::on_timer(instant) {
  with_.tasks.wake(job_, stream::work_class::background);
}

void lame_duck::step(instant now) {
  // A handshake that was under way may have brought another client.
  if (waiting_.empty() && due_.empty() && with_.open_clients > 0) list_clients();
  give_turns(now);
  watch_ending_input();
  close_quiet_clients(now);
  std::atomic<std::size_t>& drained = with_.ids.lame_duck().drained;
  if (stage_ == stage::clients) {
    const bool waits_for_leaves = now < cutoff_ && handover_.needs_leaf_nodes(now);
    if (with_.open_clients == 0 &&
        (now >= end_ || (!has_ending_input_ && !waits_for_leaves && is_passed_on(final_mark_)))) {
      stage_ = stage::other_workers;
      ++drained;
    }
  } else if (stage_ == stage::other_workers && drained >= with_.peers.workers()) {
    stage_ = stage::links;
    receipts_requested_at_ = now;
    links_.request_receipts(now);
  } else if (stage_ == stage::links) {
    await_receipts(now);
  }
  if (stage_ != stage::finished) with_.timers.arm(*this, now + lame_duck_step);
}

void lame_duck::give_turns(instant now) {
  constexpr std::size_t turns_per_step = 256;
  const auto ahead =
      static_cast<std::size_t>((now + grace_ - std::min(next_turn_, now + grace_)) / interval_);
  for (std::size_t i = 0;
       i < turns_per_step && not_handed_over_ > 0 && waiting_.size() - not_handed_over_ <= ahead;
       ++i)
    handover_.add_client(waiting_[--not_handed_over_]);
  for (std::size_t i = 0; i < turns_per_step && waiting_.size() > not_handed_over_ &&
                          now >= std::min(next_turn_, last_turn_);
       ++i) {
    const std::uint64_t id = waiting_.back();
    waiting_.pop_back();
    if (find(id) == nullptr) continue;
    due_.push_front({id, now});
    // The jitter keeps the clients of several workers and servers apart.
    const auto jitter = with_.choices.below(static_cast<std::uint64_t>(interval_.count()) / 2);
    next_turn_ += interval_ * 3 / 4 + duration(static_cast<duration::rep>(jitter));
  }
}

void lame_duck::watch_ending_input() {
  bool is_ending = find(ending_client_) != nullptr;
  to_watch_ = std::min(to_watch_, sessions_.size());  // see broker::places()
  for (std::size_t i = 0; i < clients_per_step && to_watch_ > 0 && !is_ending; ++i) {
    const client_session& next = *sessions_[--to_watch_];
    is_ending = next.is_open() && next.has_peer_ended();
    if (is_ending) ending_client_ = next.id();
  }
  if (is_ending || to_watch_ == 0) {
    empty_searches_ = is_ending ? 0 : empty_searches_ + 1;
    to_watch_ = sessions_.size();
  }
  is_ending = is_ending || with_.input_drains > 0;
  if (is_ending)
    ending_mark_ = 0;
  else if (has_ending_input_)
    is_ending = empty_searches_ < empty_searches_min || !is_passed_on(ending_mark_);
  if (std::exchange(has_ending_input_, is_ending) == is_ending) return;
  std::atomic<std::size_t>& workers = with_.ids.lame_duck().without_ending_input;
  is_ending ? --workers : ++workers;
}

void lame_duck::close_quiet_clients(instant now) {
  // Clients that have waited for the same thing must not leave all at once either.
  std::size_t closes = 1 + static_cast<std::size_t>(4 * lame_duck_step / interval_);
  if (now >= cutoff_) closes = now >= end_ ? due_.size() : std::max(closes, clients_per_step);
  for (std::size_t checks = std::min(due_.size(), clients_per_step + closes);
       checks > 0 && closes > 0; --checks) {
    due_client next = due_.front();
    due_.pop_front();
    client_session* const client = find(next.id);
    if (client == nullptr) continue;
    if (try_to_close(*client, next.since, now)) --closes;
    if (client->is_open()) due_.push_back(next);
  }
}

bool lame_duck::try_to_close(client_session& client, instant& since, instant now) {
  if (since == never) return false;
  const bool awaits_input = client.subscribed().size() > 0 && !client.is_peer_gone() &&
                            with_.ids.lame_duck().without_ending_input < with_.peers.workers();
  const bool is_needed =
      awaits_input || handover_.needs_client(client, now) || client.has_peer_ended();
  if (is_needed) since = now;
  if (is_needed || !is_quiet(client, now - since, now)) {
    // The input of a client that waits for a subscriber must pass before the others are closed.
    const duration wait_max = client.is_paused_for(pause_reason::subscriber)
                                  ? pause_wait_max
                                  : std::max(grace_, pause_wait_max) + pause_wait_max;
    const bool takes_last_output = !std::as_const(client).output().empty() &&
                                   now - client.last_delivery() >= quiet_time &&
                                   now - client.waits_since() < wait_max;
    if (now < cutoff_ && (now - since < wait_max || takes_last_output)) return false;
    if (now < end_ && awaits_input && !client.has_unprocessed_input()) return false;
    with_.counts.lame_duck_timeouts.add();
  }
  since = never;
  client.close_after_input(close_reason::server_shutdown,
                           std::clamp(end_ - now, duration::zero(), last_input_time_max), now);
  return true;
}

/// The server keeps no record of requests. It guesses that one is open if a requester's last
/// message went to the server, or if a responder's came from it.
bool lame_duck::is_quiet(client_session& client, duration waited, instant now) const {
  const duration silence = now - client.last_activity();
  if (silence < quiet_time && waited < pause_wait_max) return false;
  if (silence < grace_) {
    const bool is_member = handover_.is_serving(client.id());
    const bool has_published = client.published_bytes() > 0 && now - client.last_input() < grace_;
    const bool has_last_word = client.last_input() > client.last_delivery();
    const bool is_requester = !is_member && has_inbox(client);
    const bool may_answer = has_published || silence > waited;
    if (is_requester ? has_published && has_last_word : may_answer && !has_last_word) return false;
  }
  const std::size_t output_max = silence < quiet_time ? backlog_bytes_min : 0;
  return std::as_const(client).output().size() <= output_max && !client.has_unprocessed_input();
}

void lame_duck::await_receipts(instant now) {
  missing_receipts_ = links_.missing_receipts(instant::min());
  const bool is_in_time = now < receipts_requested_at_ + receipt_wait_max ||
                          links_.missing_receipts(now - receipt_wait_max) > 0;
  if (missing_receipts_ > 0 && is_in_time && now < end_) return;
  with_.counts.lame_duck_timeouts.add(missing_receipts_);
  stage_ = stage::finished;
}

}  // namespace wirebird::broker
