#include "dataplane/lame_duck/lame_duck.hh"

#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::lame_duck {

using broker::backlog_bytes_min;
using broker::connection_state;
using broker::last_input_time_max;

constexpr duration lame_duck_step = 2ms;
constexpr std::size_t clients_per_step = 32;  ///< each may cost a system call
/// A client is quiet after so long without a message in either direction.
constexpr duration quiet_time = 50ms;
/// After so long without such a pause, the moment between two messages has to do.
constexpr duration pause_wait_max = 500ms;
/// The wait for a moment without an open request, if a longer wait promises none.
constexpr duration busy_wait_max = 1500ms;
/// A link that takes no output for so long is not expected to confirm it.
constexpr duration receipt_wait_max = 5s;

lame_duck::lame_duck(broker::lame_duck_port& port, timer_wheel& timers, stream::scheduler& tasks,
                     random& choices, const broker::id_source& ids, crossing::mesh* mesh)
    : port_(port),
      timers_(timers),
      tasks_(tasks),
      choices_(choices),
      ids_(ids),
      worker_count_(mesh == nullptr ? 1 : mesh->workers()),
      workers_(mesh == nullptr ? alone_ : mesh->lame_duck()) {
  port_.listen(this);
}

lame_duck::~lame_duck() {
  port_.observe_requests(nullptr);
  port_.listen(nullptr);
}

void lame_duck::on_shutdown() {
  stage_ = stage::off;
  disarm();
  job_.dequeue();
  handover_.stop();
  port_.observe_requests(nullptr);
}

worker_progress lame_duck::progress() const noexcept {
  if (stage_ == stage::off) return {.is_finished = true};
  return {port_.open_clients(), handover_.last_walk().standby_members, missing_receipts_, timeouts_,
          stage_ == stage::finished};
}

void lame_duck::count_timeouts(std::size_t connections) noexcept {
  timeouts_ += connections;
  port_.count_timeouts(connections);
}

void lame_duck::begin(duration grace, duration length, instant now) {
  stage_ = stage::clients;
  grace_ = grace;
  first_turn_ = now + grace;
  end_ = first_turn_ + length;
  // The end is reserved for the last input, but a short period keeps most of its time for turns.
  cutoff_ = end_ - std::min(last_input_time_max, length / 8);
  withdraw_by_ = cutoff_ - grace - 600ms;
  gap_max_ = std::clamp<duration>(length / clients_left(), 1us, 1s);
  port_.observe_requests(&ledger_.emplace(port_, grace));
  handover_.add_server(*ledger_, first_turn_, withdraw_by_, now);
  timers_.arm(*this, now);
}

void lame_duck::step(instant now) {
  const queue_handover::survey& groups = handover_.last_walk();
  // This repeats if a handshake that was under way has brought another client.
  if (waiting_.empty() && due_.empty() && port_.open_clients() > 0 && now >= first_turn_) {
    for (std::size_t place = 0; place < port_.places(); ++place)
      if (const std::uint64_t id = port_.client_at(place); !groups.admitted.contains(id))
        waiting_.push_back(id);
    std::ranges::sort(waiting_);
    for (const std::uint64_t early : groups.admitted) due_.push_back({early, now});
  }
  // Leaf nodes leave last, because they may have no other hub.
  if (due_.empty() && ids_.open() == 0)
    for (const std::uint64_t leaf : groups.leaves) due_.push_back({leaf, now});
  ledger_->expire(now);
  give_turns(now);
  watch_ending_input();
  close_due_clients(now);
  if (stage_ == stage::clients) {
    const bool awaits_leaves = now < cutoff_ && (ids_.open() > 0 || !groups.leaves.empty());
    if (port_.open_clients() == 0 && (now >= end_ || (!has_ending_input_ && !awaits_leaves &&
                                                      port_.is_passed_on(final_mark_)))) {
      stage_ = stage::other_workers;
      ++workers_.drained;
    }
  } else if (stage_ == stage::other_workers && workers_.drained >= worker_count_) {
    stage_ = stage::links;
    receipts_requested_at_ = now;
    port_.request_receipts(now);
  } else if (stage_ == stage::links) {
    missing_receipts_ = port_.missing_receipts(instant::min());
    const bool is_in_time = now < receipts_requested_at_ + receipt_wait_max ||
                            port_.missing_receipts(now - receipt_wait_max) > 0;
    if (missing_receipts_ == 0 || !is_in_time || now >= end_) stage_ = stage::finished;
    if (stage_ == stage::finished) count_timeouts(missing_receipts_);
  }
  if (stage_ != stage::finished) timers_.arm(*this, now + lame_duck_step);
}

/// All workers share one schedule. Its random gaps are those of nats-server.
void lame_duck::give_turns(instant now) {
  for (std::size_t i = 0; i < 8 * clients_per_step && !waiting_.empty(); ++i, waiting_.pop_back()) {
    if (!port_.state_of(waiting_.back())) continue;
    instant turn = workers_.next_turn;
    if (now < std::min(turn, cutoff_ - (end_ - cutoff_))) return;  // leaves time for a pause
    const auto drawn = choices_.below(static_cast<std::uint64_t>(gap_max_.count()));
    duration gap = std::max(duration(static_cast<duration::rep>(drawn)), gap_max_ / 2);
    // Queue members need their turn in time for a handover. The lower bound still spreads the
    // reconnections.
    if (now < withdraw_by_ && handover_.last_walk().has_successors)
      gap = std::clamp((withdraw_by_ - now) / clients_left(), gap / 4, gap);
    if (!workers_.next_turn.compare_exchange_strong(turn, std::max(turn, now - 10ms) + gap)) return;
    due_.push_front({waiting_.back(), now});
  }
}

void lame_duck::watch_ending_input() {
  bool is_ending = false;
  if (to_watch_ == 0 || to_watch_ > port_.places()) to_watch_ = port_.places();
  for (std::size_t i = 0; i < clients_per_step && to_watch_ > 0 && !is_ending; ++i) {
    is_ending = port_.has_peer_ended(port_.client_at(to_watch_ - 1));
    if (!is_ending) --to_watch_;
  }
  if (is_ending) empty_searches_ = -1;  // the search waits at this client, and does not count
  if (to_watch_ == 0) ++empty_searches_;
  is_ending = is_ending || port_.is_finishing_input();
  if (is_ending)
    ending_mark_ = 0;
  else if (has_ending_input_)  // A transport learns of an end when it polls, between two searches.
    is_ending = empty_searches_ < 2 || !port_.is_passed_on(ending_mark_);
  if (std::exchange(has_ending_input_, is_ending) == is_ending) return;
  is_ending ? --workers_.without_ending_input : ++workers_.without_ending_input;
}

void lame_duck::close_due_clients(instant now) {
  for (std::size_t left = std::min(due_.size(), now < end_ ? 2 * clients_per_step : due_.size());
       left > 0; --left, due_.pop_front()) {
    due_client& next = due_.front();
    const std::optional<connection_state> client = port_.state_of(next.id);
    if (!client) continue;
    // Before the first turn, a leaf node may owe answers to requests that the ledger has not seen.
    const bool is_due = now >= std::min(first_turn_, client->last_delivery + grace_);
    if (is_due && next.state != client_phase::closing) advance(next, *client, now);
    due_.push_back(next);
  }
}

void lame_duck::advance(due_client& due, const connection_state& client, instant now) {
  if (handover_.hand_over(due.id).state == member_state::irreplaceable) workers_.ends_group = true;
  const bool awaits_input =
      client.has_interest && !client.is_peer_gone && workers_.without_ending_input < worker_count_;
  const bool is_needed = awaits_input || port_.has_peer_ended(due.id) ||
                         is_serving(due.id, client, now) || awaits_receipt(due, client, now);
  due.state = is_needed ? client_phase::needed : client_phase::awaiting_pause;
  if (is_needed) due.since = now;
  const bool has_paused = now - client.last_activity >= quiet_time;
  if (is_needed || (!has_paused && now - due.since < pause_wait_max) ||
      ledger_->state_of(due.id, due.since, now) != request_state::idle ||
      client.output_bytes > (has_paused ? 0 : backlog_bytes_min) ||
      port_.has_unprocessed_input(due.id)) {
    if (now < cutoff_ && (is_needed || is_worth_waiting(due, client, now))) return;
    if (now < end_ && awaits_input && !port_.has_unprocessed_input(due.id)) return;
    count_timeouts(1);
  } else if (handover_.hand_over(due.id).state == member_state::standby &&
             (ledger_->has_open_queue_request(due.id) || port_.awaits_receipt(due.id))) {
    count_timeouts(1);  // the wait for the member's answer or receipt has run out
  }
  due.state = client_phase::closing;
  port_.close_after_input(due.id, std::clamp(end_ - now, duration::zero(), last_input_time_max),
                          now);
}

/// Whether closing the client now could lose a request to a group that has a successor.
bool lame_duck::is_serving(std::uint64_t id, const connection_state& client, instant now) {
  using enum member_state;
  const auto& [state, has_irreplaceable, withdrawn_at] = handover_.hand_over(id);
  if (state == serving || state == irreplaceable) return state == serving;
  // The ledger sees no MQTT packets, and does not tell the groups of a client apart.
  if (client.is_mqtt)
    return client.may_answer && now < std::min(client.last_delivery, withdrawn_at) + grace_;
  return ledger_->may_owe_answer(id, now) && (!has_irreplaceable || now < withdrawn_at + grace_);
}

/// Jobs that wait in the buffers of a connection can be lost with it. So a member confirms that it
/// has read those that it does not answer. requires: !is_serving().
bool lame_duck::awaits_receipt(due_client& due, const connection_state& client, instant now) {
  const queue_handover::members& members = handover_.hand_over(due.id);
  const bool has_jobs =
      client.is_mqtt ? !client.may_answer : ledger_->has_jobs_without_answer(due.id);
  if (members.state == member_state::irreplaceable || !has_jobs) return false;
  if (due.receipt_requested_at < members.withdrawn_at && now < client.last_delivery + grace_) {
    port_.request_receipt(due.id, now);
    due.receipt_requested_at = std::max(now, members.withdrawn_at);
  }
  return port_.awaits_receipt(due.id) &&
         now < std::min(client.last_delivery, due.receipt_requested_at) + grace_;
}

bool lame_duck::is_worth_waiting(const due_client& due, const connection_state& client,
                                 instant now) {
  // Requests that were lost with the end of a group get no answer.
  const bool may_be_lost = handover_.hand_over(due.id).has_irreplaceable ||
                           (workers_.ends_group && now >= workers_.next_turn.load());
  const bool is_futile = ledger_->state_of(due.id, due.since, now) >=
                         (may_be_lost ? request_state::waiting : request_state::continuous);
  duration wait_max = is_futile ? busy_wait_max : std::max(grace_, pause_wait_max) + pause_wait_max;
  // The input of a client that waits for a subscriber must pass before the next turn.
  if (client.waits_for_subscriber) wait_max = pause_wait_max / 2;
  const std::size_t output_max = now - client.last_activity < quiet_time ? backlog_bytes_min : 0;
  const bool takes_last_output = client.output_bytes > output_max &&
                                 now - client.last_delivery >= quiet_time &&
                                 now - client.waits_since < wait_max;
  return now - due.since < wait_max || takes_last_output;
}

}  // namespace wirebird::lame_duck
