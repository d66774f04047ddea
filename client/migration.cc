#include "client/migration.hh"

#include <algorithm>

namespace wirebird::client {

namespace {

// The least pauses of the barriers. The second is the gap of a plain subscription.
constexpr std::chrono::milliseconds spreading_pause{100}, leaving_pause{10}, holding_pause{50};
constexpr std::chrono::milliseconds withdrawing_pause{25};
/// How long the client waits for a pause in its queue messages. Only a handover within a cluster
/// is sure to bring one, and the messages of the new server wait meanwhile.
constexpr std::chrono::milliseconds withdrawal_time_max{3000}, remote_withdrawal_time_max{1000},
    lull_wait_max{100};
/// A program that does not take its messages must still move within the grace period.
constexpr std::chrono::seconds answer_time_max{3};
constexpr std::chrono::milliseconds busy_check_interval{1};
constexpr std::chrono::milliseconds rare_call_interval{200}, catch_up_time{1500};
constexpr std::size_t stored_bytes_min = std::size_t{1} << 20;
constexpr int stored_operations_per_call = 16'384;

bool is_queue(const subscription_table::value_type& entry) noexcept {
  return entry.second.kind == subscription_kind::queue;
}

void send_to(connection& link, std::string_view line) {
  link.io().write(line);
  link.io().send();
}

}  // namespace

migration::migration(connection& old, server_pool& servers, const connect_settings& settings,
                     const subscription_table& subscriptions, const reply_inbox& inbox,
                     const std::string& call_inbox_line)
    : old_(old),
      settings_(settings),
      subscriptions_(subscriptions),
      inbox_(inbox),
      call_inbox_line_(call_inbox_line),
      dialer_(std::in_place, servers, settings, clock::time_point::max()),
      barrier_(settings.new_inbox()) {}

void migration::advance(bool is_idle) {
  run(true, is_idle);
  next_check_ = clock::now() + busy_check_interval;
}

void migration::advance_without_waiting() {
  if (clock::now() < next_quick_check_) return;
  run(false, false);
  next_quick_check_ = clock::now() + busy_check_interval;
}

clock::duration migration::take_catch_up_time() noexcept {
  if (clock::now() < next_check_ + rare_call_interval || std::exchange(has_caught_up_, true))
    return {};
  return catch_up_time;
}

void migration::run(bool may_wait, bool is_idle) {
  if (has_failed_) return;
  try {
    if (new_) read_new_connection();
    while (poll_stage(may_wait, is_idle)) enter(static_cast<stage>(static_cast<int>(stage_) + 1));
  } catch (const failure& why) {
    has_failed_ = true;
    if (why.kind == cause::refused && stage_ == stage::subscribing) return;
    // The new server may have taken messages of a queue group with it.
    for (const auto& each : subscriptions_)
      if (stage_ >= stage::leaving || is_queue(each)) has_gap_ = true;
  }
}

bool migration::poll_stage(bool may_wait, bool is_idle) {
  switch (stage_) {
    case stage::dialing: new_ = dialer_->poll(may_wait); return new_ != nullptr;
    case stage::subscribing: return is_confirmed();
    // The gap begins only when the caller can read the PONG that may be needed to end it.
    case stage::spreading: return barrier_.poll(old_, clock::now()) && may_wait;
    case stage::withdrawing: return poll_withdrawing() && may_wait;
    case stage::leaving:
    case stage::holding: return barrier_.poll(old_, clock::now());
    case stage::answering: return may_wait && has_answered(is_idle);
    case stage::closing: return old_.is_answered(old_ping_);
    case stage::complete: break;
  }
  return false;
}

void migration::enter(stage next) {
  stage_ = next;
  switch (next) {
    case stage::subscribing:
      dialer_.reset();
      send_subscriptions(true);
      new_ping_ = barrier_.open(old_, *new_);
      break;
    case stage::spreading: barrier_.begin(old_, spreading_pause); break;
    case stage::withdrawing:
      if (needs_barrier_ ||
          (old_.info().has_handover && std::ranges::any_of(subscriptions_, is_queue)))
        return begin_withdrawing();
      stage_ = stage::leaving;
      [[fallthrough]];
    case stage::leaving:
      if (subscriptions_.empty()) {
        stage_ = stage::answering;
        break;
      }
      for (const auto& [id, each] : subscriptions_) {
        old_.io().write(unsubscribe_line(id));
        if (!overlaps(each.kind)) has_gap_ = true;
      }
      old_ping_ = barrier_.begin(old_, leaving_pause);
      break;
    case stage::answering:
      barrier_.close(*new_);  // under a limit, the application's subscriptions come first
      send_subscriptions(false);
      new_ping_ = barrier_.open(old_, *new_);
      answer_end_ = clock::now() + answer_time_max;
      break;
    case stage::holding: old_ping_ = barrier_.begin(old_, holding_pause); break;
    default: break;
  }
}

bool migration::take(const operation& received) {
  if (barrier_.take(received)) return true;
  if (stage_ != stage::spreading && stage_ != stage::withdrawing) return false;
  const auto found = subscriptions_.find(received.subscription);
  if (found != subscriptions_.end() && is_queue(*found)) needs_barrier_ = true;
  return false;
}

void migration::begin_withdrawing() {
  const protocol::server_info& server = old_.info();
  clock::duration limit = lull_wait_max;
  if (server.has_handover) {
    old_.io().write("INFO {\"wirebird_handover\":true}\r\n");
    const bool is_same_cluster = !server.cluster.empty() && server.cluster == new_->info().cluster;
    limit = is_same_cluster ? withdrawal_time_max : remote_withdrawal_time_max;
  }
  withdrawal_end_ = clock::now() + limit;
  // One barrier lets the withdrawal reach the other servers, and one lets their messages arrive.
  needs_barrier_ = server.has_handover;
  barrier_.begin(old_, withdrawing_pause);
}

bool migration::poll_withdrawing() {
  const clock::time_point now = clock::now();
  if (!barrier_.poll(old_, now)) return false;
  if (!std::exchange(needs_barrier_, false) || now >= withdrawal_end_) return true;
  barrier_.begin(old_, withdrawing_pause);
  return false;
}

bool migration::overlaps(subscription_kind kind) const noexcept {
  return kind != subscription_kind::plain || settings_.overlaps_subscriptions;
}

bool migration::is_store_full() const noexcept {
  return stored_.size() >= std::max(settings_.receive_buffer_bytes, stored_bytes_min);
}

bool migration::is_confirmed() const noexcept {
  return new_->is_answered(new_ping_) || is_store_full();
}

bool migration::has_answered(bool is_idle) const noexcept {
  return is_confirmed() &&
         ((is_idle && old_.is_answered(old_ping_)) || clock::now() >= answer_end_);
}

bool migration::allows_flush() const noexcept {
  return stage_ < stage::leaving || (stage_ == stage::answering && is_confirmed());
}

void migration::send_subscriptions(bool overlapping) {
  if (overlapping) {
    new_->io().write(inbox_.subscribe_line());
    new_->io().write(call_inbox_line_);
  }
  for (const auto& each : subscriptions_)
    if (overlaps(each.second.kind) == overlapping) new_->io().write(each.second.line);
}

void migration::read_new_connection() {
  using event = connection::event;
  for (int i = 0; i < stored_operations_per_call; ++i) {
    if (is_store_full()) return barrier_.disable();
    const event found = new_->poll();
    if (found == event::idle) return;
    if (found == event::progress || barrier_.take_from(*new_)) continue;
    if (found == event::error && stage_ == stage::subscribing && settings_.needs_all_subscriptions)
      throw refusal(new_->last().text);
    stored_.append(new_->last().bytes);
  }
}

void migration::subscribe(std::string_view line, subscription_kind kind) {
  if (is_holding()) return held_.append(line);
  const bool has_left = stage_ >= stage::leaving;
  if (!has_left || (overlaps(kind) && kind != subscription_kind::queue)) send_to(old_, line);
  if (has_left && !overlaps(kind)) has_gap_ = true;
  if (!has_server() || (!overlaps(kind) && stage_ < stage::answering)) return;
  new_->io().write(line);
  if (kind != subscription_kind::inbox) new_ping_ = new_->ping();
  new_->io().send();
}

void migration::unsubscribe(std::string_view line) {
  if (is_holding()) return held_.append(line);
  send_to(old_, line);
  if (has_server()) send_to(*new_, line);
}

void migration::hold(const protocol::message_view& message) {
  if (!message.headers.empty()) new_->require_headers();
  if (message.headers.size() + message.body.size() > new_->max_payload())
    throw payload_failure(new_->max_payload());
  append_message(held_, message);
}

void migration::prepare_wait(wait_set& events, bool is_idle) {
  // The session may have read a PONG since the last step.
  run(false, false);
  if (has_failed_ || is_complete() || (stage_ == stage::answering && has_answered(is_idle)))
    return events.add(std::nullopt);
  if (dialer_) return dialer_->prepare_wait(events);
  if (!is_store_full()) new_->prepare_wait(events);
  if (stage_ == stage::answering && is_confirmed()) events.add(answer_end_);
  if ((stage_ >= stage::spreading && stage_ <= stage::leaving) || stage_ == stage::holding)
    events.add(barrier_.deadline());
}

std::unique_ptr<connection> migration::finish() {
  barrier_.close(*new_);
  if (stage_ < stage::answering) send_subscriptions(false);
  send_to(*new_, held_.view());
  new_->io().put_back(stored_.view());
  return std::move(new_);
}

void migration::cancel() {
  if (stage_ >= stage::leaving)
    for (const auto& each : subscriptions_) old_.io().write(each.second.line);
  send_to(old_, held_.view());
  old_.io().put_back(stored_.view());
}

}  // namespace wirebird::client
