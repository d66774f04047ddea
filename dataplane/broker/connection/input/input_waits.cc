#include "dataplane/broker/connection/input/input_waits.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/memory/memory_budget.hh"
#include "dataplane/broker/memory/stored_message.hh"

#include <algorithm>
#include <array>
#include <utility>

namespace wirebird::broker {
namespace {

/// No receive buffer is larger, so a higher number of admitted bytes stands for no limit.
constexpr std::size_t counted_unread_max = std::size_t{64} << 20U;
/// A claim ends unless its message grows by so much in this time, which any usable line achieves.
constexpr std::uint32_t claim_progress_bytes = 1024;
constexpr duration claim_time = std::chrono::seconds(1);
constexpr duration lead_age_max = std::chrono::milliseconds(250);
/// Fast messages leave each claimant room to grow by this much, the default `max_payload`.
constexpr std::uint32_t protected_growth_bytes = std::uint32_t{1} << 20U;

bool has_claim(const stored_message& message) noexcept {
  return message.list_hook<claim_tag>::is_linked();
}

bool has_grown_since_claim(const stored_message& message) noexcept {
  return message.claim.bytes - message.missing() >= claim_progress_bytes;
}

/// returns: the bytes that have arrived and are not read yet.
std::size_t unread_bytes_of(const publisher& from) noexcept {
  const std::size_t admitted = from.admitted_bytes();  // see publisher::on_memory()
  return std::max(from.transport()->pending().bytes, admitted <= counted_unread_max ? admitted : 0);
}

/// Whether the message would hold its memory only for a moment.
bool is_fast(stored_message& message, std::size_t unread, instant now) noexcept {
  if (unread >= message.missing()) return true;
  const std::uint32_t read = message.total_size() - message.missing();
  const auto arrived = static_cast<std::uint32_t>(read + unread);
  if (!message.speed.is_fast(read, arrived - read, now)) return false;
  // A pause of the worker makes slow messages seem fast too, so the lead must be a recent one.
  arrival_speed earlier = message.speed;
  return earlier.is_fast(arrived, 0, now - lead_age_max);
}

/// returns: the most by which a message that lacks so much and all claimants grow until it is
/// complete, if their lines are equally fast. Those that finish earlier give their memory back.
std::size_t peak_growth(intrusive_list<stored_message, claim_tag>& claimants,
                        std::uint32_t missing) noexcept {
  constexpr std::uint32_t step_count = 16;
  constexpr std::int64_t counted_claims_max = 1024;
  struct finishing {
    std::int64_t messages = 0;
    std::int64_t held_bytes = 0;
  };
  std::array<finishing, step_count> steps{};
  const std::uint32_t step_bytes = missing / step_count + 1;
  std::int64_t growing = 1;
  intrusive_list<stored_message, claim_tag> counted;
  for (; growing <= counted_claims_max && !claimants.empty(); ++growing) {
    stored_message& other = claimants.pop_front();
    counted.push_back(other);
    if (const std::uint32_t last = other.missing() / step_bytes; last < step_count) {
      ++steps[last].messages;
      steps[last].held_bytes += other.total_size() - other.missing() + (last + 1) * step_bytes;
    }
  }
  const bool has_counted_all = claimants.empty();
  counted.splice_back(claimants);
  claimants.splice_back(counted);
  if (!has_counted_all) return UINT32_MAX;
  std::int64_t growth = 0;
  std::int64_t peak = 0;
  for (const finishing& each : steps) {
    growth += growing * step_bytes;
    peak = std::max(peak, growth);
    growth -= each.held_bytes;
    growing -= each.messages;
  }
  return static_cast<std::size_t>(peak);
}

}  // namespace

input_waits::input_waits(memory_budget& budget, timer_wheel& timers) noexcept
    : budget_(budget), timers_(timers) {}

input_waits::~input_waits() = default;

bool input_waits::is_stale(const publisher& holder, instant now) const noexcept {
  const duration stalled_for = now - holder.partial_since;
  // A connection that waits for memory itself could not read.
  if (stalled_for < stalled_time_max || holder.is_paused_for(pause_reason::memory)) return false;
  const account_state* const payer = holder.terms().account;
  if (budget_.lines_are_full(payer)) return true;
  const std::size_t largest = budget_.reserve_bytes();
  // While messages with claims finish, the others are slower, but not stuck.
  return !budget_.may_claim(payer, largest, budget_.room_for_smaller(largest)) &&
         (!budget_.has_claims(payer) || stalled_for >= abandoned_time_max);
}

bool input_waits::may_gather(publisher& asking, stored_message& message, instant now) noexcept {
  if (budget_.has_room_for_all() || holds_reserve(asking)) [[likely]]
    return true;
  const account_state* const payer = asking.terms().account;
  const link_class link = asking.terms().link;
  // A link carries the messages of many clients. A hub may have thousands of leaf nodes, so those
  // leave room for the other links.
  const std::size_t for_smaller = link == link_class::none || link == link_class::leaf
                                      ? budget_.room_for_smaller(message.total_size())
                                      : 0;
  if (has_turn(asking, message, for_smaller, now)) return true;
  const std::size_t room = budget_.message_room(payer);
  const bool fits = room > for_smaller + message.missing();
  if (link != link_class::none && link != link_class::leaf)
    return fits || take_reserve(asking, message);
  if (const std::size_t unread = unread_bytes_of(asking); is_fast(message, unread, now)) {
    // After a pause of the worker, all slow messages seem fast. They must not take so much of the
    // claimed memory that no claimant can finish.
    return (fits && (unread >= message.missing() ||
                     room > for_smaller / 2 + peak_growth(claimants_, protected_growth_bytes))) ||
           take_reserve(asking, message);
  }
  // A slow client would keep the reserve from fast ones, so it gets it only as its last resort.
  // That includes a message that needs more memory than a claimant gives back.
  const bool needs_reserve = link == link_class::leaf || claimants_.empty() ||
                             !budget_.has_claims(payer) ||
                             budget_.is_too_large_to_claim(message.missing()) ||
                             message.missing() / 5 > claimants_.front().total_size() / 4;
  return needs_reserve && take_reserve(asking, message);
}

bool input_waits::has_turn(const publisher& asking, stored_message& message,
                           std::size_t for_smaller, instant now) noexcept {
  if (has_claim(message)) {
    if (has_grown_since_claim(message)) set_claim(message, message.missing(), now);
    // Claims can add up to more than there is, so each block leaves room as a last one does.
    return budget_.needs_no_claim(nullptr, 0, for_smaller);
  }
  account_state* const payer = asking.terms().account;
  const std::uint32_t missing = message.missing();
  if (budget_.needs_no_claim(payer, missing, for_smaller)) return true;
  // A client that sends one message after another must not keep its place for ever.
  if (std::exchange(last_claimant_, 0) == asking.id() && !waiting_.empty()) return false;
  if (!budget_.may_claim(payer, missing, for_smaller)) {
    const std::size_t room = budget_.message_room(payer);
    const std::size_t kept = for_smaller + budget_.reserve_bytes();
    const std::size_t factor = budget_.is_divided() ? 2 : 1;
    if (room <= kept + missing || room <= kept + factor * peak_growth(claimants_, missing))
      return false;
  }
  message.claim.payer = payer;
  set_claim(message, missing, now);
  claimants_.push_back(message);
  return true;
}

void input_waits::set_claim(stored_message& message, std::uint32_t bytes, instant now) noexcept {
  budget_.on_claim(message.claim.payer, std::exchange(message.claim.bytes, bytes), bytes);
  message.claim.set_at = now;
}

void input_waits::review_claims(instant now) noexcept {
  intrusive_list<stored_message, claim_tag> kept;
  for (std::size_t i = 0; i < looked_at_per_turn && !claimants_.empty(); ++i) {
    stored_message& message = claimants_.pop_front();
    if (has_grown_since_claim(message)) set_claim(message, message.missing(), now);
    if (now - message.claim.set_at < claim_time)
      kept.push_back(message);
    else
      set_claim(message, 0, now);
  }
  claimants_.splice_back(kept);
}

bool input_waits::take_reserve(publisher& asking, const stored_message& message) noexcept {
  const bool is_link = asking.terms().link != link_class::none;
  const publisher*& holder = is_link ? link_reserve_holder_ : client_reserve_holder_;
  if (holder != nullptr) return false;
  holder = &asking;
  if (!is_link) budget_.use_reserve(message.block_bytes());
  return true;
}

void input_waits::on_grown(publisher& holder, std::size_t bytes, instant now) noexcept {
  budget_.charge_message(holder.terms().account, bytes);
  if (client_reserve_holder_ == &holder) budget_.use_reserve(bytes);
  on_unfinished(holder, now);
}

void input_waits::on_line(publisher& holder, std::size_t bytes, instant now) noexcept {
  budget_.charge_line(holder.terms().account, bytes);
  on_unfinished(holder, now);
}

void input_waits::on_whole_message(publisher& done, stored_message& message) noexcept {
  budget_.refund_message(done.terms().account, message.block_bytes());
  if (has_claim(message)) [[unlikely]] {
    set_claim(message, 0, {});
    message.list_hook<claim_tag>::unlink();
    last_claimant_ = done.id();
  }
  on_whole(done);
}

void input_waits::on_whole_line(publisher& done, account_state* payer, std::size_t bytes,
                                bool has_message) noexcept {
  budget_.refund_line(payer, bytes);
  if (!has_message) on_whole(done);
}

void input_waits::on_unfinished(publisher& holder, instant now) noexcept {
  if (static_cast<list_hook<partial_input_tag>&>(holder).is_linked()) return;
  holder.partial_since = now;
  partial_inputs_.push_back(holder);
}

void input_waits::on_whole(publisher& done) noexcept {
  if (client_reserve_holder_ == &done) {
    client_reserve_holder_ = nullptr;
    budget_.renew_reserve();
  }
  if (link_reserve_holder_ == &done) link_reserve_holder_ = nullptr;
  static_cast<list_hook<partial_input_tag>&>(done).unlink();
}

void input_waits::forget(publisher& closed) noexcept {
  on_whole(closed);
  static_cast<list_hook<memory_wait_tag>&>(closed).unlink();
  if (waiting_.empty()) disarm();
}

void input_waits::wait(publisher& starved, instant now) noexcept {
  waiting_.push_back(starved);
  if (!is_armed()) timers_.arm(*this, now + memory_budget::retry_time);
}

void input_waits::close_stale(instant now) {
  intrusive_list<publisher, partial_input_tag> kept;
  for (std::size_t i = 0; i < looked_at_per_turn && !partial_inputs_.empty(); ++i) {
    publisher& holder = partial_inputs_.pop_front();
    kept.push_back(holder);
    if (is_stale(holder, now)) holder.on_unfinished_in_shortage(now);
  }
  partial_inputs_.splice_back(kept);
}

void input_waits::on_timer(instant now) {
  review_claims(now);
  close_stale(now);
  intrusive_list<publisher, memory_wait_tag> all;
  all.splice_back(waiting_);
  for (std::size_t i = 0; i < retries_per_turn && !all.empty(); ++i) all.pop_front().on_memory(now);
  // Connections that still lack memory are in waiting_ again; they come behind the others.
  all.splice_back(waiting_);
  waiting_.splice_back(all);
  if (!waiting_.empty() && !is_armed()) timers_.arm(*this, now + memory_budget::retry_time);
}

}  // namespace wirebird::broker
