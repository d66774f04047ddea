#include "dataplane/engine/source_requests.hh"

#include "dataplane/engine/engine_session.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::engine {

namespace {

/// The rest of a new connection's interest arrives meanwhile.
constexpr duration source_cancel_delay = std::chrono::seconds(1);
/// Bounds the retries that unstable leaf nodes cause.
constexpr duration source_cancel_pause = std::chrono::seconds(4);
/// The engine unsubscribes shortly before it has finished with the request.
constexpr duration source_retry_delay = std::chrono::milliseconds(500);
/// control/keeper/engine_log.cc keeps this description out of the log.
constexpr std::string_view lost_request_response =
    R"({"error":{"code":503,"err_code":10008,"description":"the origin was not reachable"}})";

}  // namespace

void source_requests::on_opened(std::string_view reply) {
  open_.try_emplace(std::string(reply));
}

void source_requests::on_sent(std::string_view reply, std::string_view subject) {
  if (const auto found = open_.find(reply); found != open_.end()) found->second.subject = subject;
}

void source_requests::on_closed(std::string_view reply, instant now) {
  const auto found = open_.find(reply);
  if (found == open_.end()) return;
  // A lost request can also time out just before it would be cancelled.
  if (found->second.is_cancelled || (found->second.subject.empty() && cancel_at_ != never))
    retry_at_ = now + source_retry_delay;
  open_.erase(found);
  schedule();
}

void source_requests::on_reachable(std::string_view interest) {
  if (!interest.empty())
    for (auto& [reply, each] : open_)
      if (!each.subject.empty() && protocol::matches(interest, each.subject)) each.subject.clear();
  has_become_reachable_ = true;
  schedule();
}

void source_requests::schedule() {
  // Announcements of interest come without the time, which the timer then supplies.
  const instant next = has_become_reachable_ ? instant() : std::min(cancel_at_, retry_at_);
  if (next != never) timers_.arm(*this, next);
}

void source_requests::on_timer(instant now) {
  if (std::exchange(has_become_reachable_, false) && cancel_at_ == never)
    cancel_at_ = std::max(now + source_cancel_delay, earliest_cancel_);
  if (now >= cancel_at_) {
    cancel_at_ = never;
    for (auto& [reply, each] : open_) {
      if (!each.subject.empty() || std::exchange(each.is_cancelled, true)) continue;
      earliest_cancel_ = now + source_cancel_pause;
      link_.send_message(account_, reply, lost_request_response, now);
    }
  }
  if (now >= retry_at_) {
    retry_at_ = never;
    link_.retry_sources(account_, now);
  }
  schedule();
}

}  // namespace wirebird::engine
