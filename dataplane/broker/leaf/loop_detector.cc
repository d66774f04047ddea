#include "dataplane/broker/leaf/loop_detector.hh"

#include "dataplane/broker/bridge/reply_mappings.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/subscriptions.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::broker {

/// The subject is the same on all workers, and differs between servers and accounts.
void loop_detector::start(std::string_view server_id, const account_state& account, instant now) {
  constexpr std::size_t letters = 10;
  const std::string text = std::string(server_id).append(" ").append(account.name);
  own_subject_ = std::string(loop_detection_prefix) +
                 token_of(siphash({1, 0}, as_bytes(text)), letters) +
                 token_of(siphash({2, 0}, as_bytes(text)), letters);
  account_ = &account;
  new_until_ = now + grace;
}

bool loop_detector::is_known(std::string_view subject) const {
  std::string key;
  return interest_.table().find_entry(table_subject(subject, account_->id, key)) != nullptr;
}

bool loop_detector::on_subscribe(std::string_view subject, instant now) {
  if (!subject.starts_with(loop_detection_prefix)) return true;
  const bool is_new = now < new_until_;
  if (subject != own_subject_) {
    if (!is_new || heap_.is_full() || !is_known(subject)) return true;
    held_.emplace(subject);
    timers_.arm(*this, new_until_);
  } else if (is_new) {
    listener_.on_loop(now);
  } else {
    closes_at_ = std::min(closes_at_, now + grace);
    if (!is_armed()) timers_.arm(*this, closes_at_);
  }
  return false;
}

void loop_detector::on_unsubscribe(std::string_view subject) {
  if (subject == own_subject_) closes_at_ = never;
  if (const auto found = held_.find(subject); found != held_.end()) held_.erase(found);
}

void loop_detector::on_timer(instant now) {
  constexpr std::size_t released_per_turn = 64;
  if (now >= closes_at_) return listener_.on_loop(now);
  // It is armed first, because the listener may close the connection and so call stop().
  const instant next = held_.size() > released_per_turn ? now : closes_at_;
  if (next != never) timers_.arm(*this, next);
  for (std::size_t i = 0; i < released_per_turn && !held_.empty(); ++i)
    listener_.on_loop_subject_released(held_.extract(held_.begin()).value(), now);
}

}  // namespace wirebird::broker
