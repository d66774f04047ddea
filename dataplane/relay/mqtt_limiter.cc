#include "dataplane/relay/mqtt_limiter.hh"

#include "dataplane/relay/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::relay {

std::optional<std::size_t> mqtt_limiter::admit(byte_view bytes, const auth::mqtt_rates* rates,
                                               instant now) {
  std::size_t passed = 0;
  // The scanner runs even without limits, because a reload may add some.
  while (passed < bytes.size()) {
    const mqtt_scanner::content next = scanner_.classify(bytes[passed]);
    const bool counts = rates != nullptr && next != mqtt_scanner::content::other;
    const auth::mqtt_rates::limits* const limits = counts ? rates->of(scanner_.user()) : nullptr;
    // A reload has removed the user. The engine learns that later, and would take its backlog.
    if (counts && limits == nullptr && is_logged_in_) return std::nullopt;
    if (counts && next == mqtt_scanner::content::publish_start && !begin_publish(limits, now))
      break;
    const std::size_t count = scanner_.read(bytes.subspan(passed));
    if (rates != nullptr && scanner_.has_failed()) return std::nullopt;
    passed += count;
    if (!counts || next != mqtt_scanner::content::payload || !is_logged_in_) continue;
    for (const auth::rate_limit* const each : {&limits->of_user, &limits->of_account})
      if (each->bytes != nullptr) each->bytes->take(count, now);
  }
  return passed;
}

bool mqtt_limiter::begin_publish(const auth::mqtt_rates::limits* limits, instant now) noexcept {
  if (limits != nullptr && !limits->is_set()) return true;
  awaits_login_ = !is_logged_in_;
  if (limits == nullptr || is_waiting()) return false;
  instant due = now;
  for (const auth::rate_limit* const each : {&limits->of_user, &limits->of_account})
    for (const auth::rate_bucket* const bucket : {each->messages.get(), each->bytes.get()})
      if (bucket != nullptr) due = std::max(due, bucket->used_until());
  if (!std::exchange(has_turn_, false) && due > now) {
    timers_.arm(*this, std::max(due, now + rate_wait_min));
    return false;
  }
  for (const auth::rate_limit* const each : {&limits->of_user, &limits->of_account})
    if (each->messages != nullptr) each->messages->take(1, now);
  return true;
}

void mqtt_limiter::on_engine_bytes(byte_view bytes) noexcept {
  if (connack_left_ == 0) return;
  const auto count = static_cast<std::uint8_t>(std::min<std::size_t>(connack_left_, bytes.size()));
  connack_left_ -= count;
  is_logged_in_ = connack_left_ == 0 && bytes[count - 1U] == 0;
  if (is_logged_in_ && std::exchange(awaits_login_, false)) client_.resume_reading();
}

void mqtt_limiter::on_new_rates() noexcept {
  if (!is_waiting()) return;
  disarm();
  awaits_login_ = false;
  client_.resume_reading();
}

void mqtt_limiter::on_timer(instant) {
  has_turn_ = true;
  client_.resume_reading();
}

}  // namespace wirebird::relay
