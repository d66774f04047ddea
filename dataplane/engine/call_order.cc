#include "dataplane/engine/call_order.hh"

#include "dataplane/base/check.hh"
#include "dataplane/engine/api_text.hh"
#include "protocol/consumer_names.hh"

#include <algorithm>
#include <utility>

namespace wirebird::engine {

void call_order::on_pong(const tracked_calls& tracked) {
  WIREBIRD_ASSERT(confirmed_.changes <= pinged_.changes && pinged_.changes <= changes_);
  WIREBIRD_ASSERT(confirmed_.position <= pinged_.position);
  confirmed_ = pinged_;
  deleted_.on_confirmed(confirmed_.position);
  std::erase_if(delayed_, [&](const auto& each) { return is_finished(each.second, tracked); });
}

void call_order::forget_positions() noexcept {
  pinged_.position = confirmed_.position = 0;
  delayed_.clear();
  deleted_.clear();
  for (held_call& each : held_) each.wait = {.changes = each.wait.changes};
}

/// The withdrawal can arrive when the backlog has left but the engine has yet to read it, so the
/// position is compared with the confirmed one.
void call_order::on_withdrawn(std::string_view subject, broker::engine_link& link) {
  if (const std::uint64_t end = link.backlog_end(); end > confirmed_.position)
    deleted_.on_withdrawn(subject, end);
}

std::optional<call_wait> call_order::wait_of(const broker::api_request& request,
                                             broker::engine_link* link, const push_inboxes& inboxes,
                                             const tracked_calls& tracked) {
  call_wait wait;
  if (link != nullptr) wait.publishes = publishes_before(request, *link);
  if (link != nullptr && is_consumer_call(api_call_of(request.subject))) {
    if (link->take_consumer_change()) on_change();
    wait.acknowledgements = acknowledgements_before(request, *link, inboxes);
    if (const delayed_call* const predecessor = predecessor_of(request, tracked)) {
      wait.response = predecessor->reply;
      if (wait.response.empty()) {
        wait.acknowledgements = std::max(wait.acknowledgements, predecessor->wait.acknowledgements);
        wait.publishes = std::max(wait.publishes, predecessor->wait.publishes);
      }
    }
  }
  wait.changes = changes_;
  const bool may_pass = held_.empty() && wait.changes == confirmed_.changes &&
                        !wait.includes_backlog() && wait.response.empty();
  return may_pass ? std::nullopt : std::optional(std::move(wait));
}

void call_order::hold(const broker::api_request& request, std::string text, call_wait wait,
                      const tracked_calls& tracked, instant now) {
  WIREBIRD_ASSERT(wait.changes == changes_);
  const std::string_view call = api_call_of(request.subject);
  if (wait.includes_backlog() && is_consumer_call(call)) {
    const delayed_call* const predecessor = predecessor_of(request, tracked);
    const bool holds_all =
        is_consumer_deletion(call) || (predecessor != nullptr && predecessor->holds_all_senders);
    delayed_[std::string(protocol::consumer_of_call(call))] = {
        std::string(tracked.contains(request.reply) ? request.reply : ""), wait, request.sender,
        holds_all};
  }
  held_bytes_ += text.size();
  held_.push_back({std::move(text), std::move(wait), now});
}

std::vector<std::string> call_order::take_due(const tracked_calls& tracked, instant now) {
  return take_if([&](const held_call& each) {
    const call_wait& wait = each.wait;
    const duration waited = now - each.arrival;
    return waited >= hold_time_max ||
           (wait.changes <= confirmed_.changes && wait.acknowledgements <= confirmed_.position &&
            (wait.publishes <= confirmed_.position || waited >= publish_wait_max) &&
            !tracked.contains(wait.response));
  });
}

std::vector<std::string> call_order::take_all() {
  delayed_.clear();
  return take_if([](const held_call&) { return true; });
}

instant call_order::next_publish_deadline(instant now) const noexcept {
  const auto first = std::ranges::find_if(held_, [&](const held_call& each) {
    return each.wait.publishes > confirmed_.position && each.arrival + publish_wait_max > now;
  });
  return first == held_.end() ? never : first->arrival + publish_wait_max;
}

std::vector<std::string> call_order::take_if(const std::function<bool(const held_call&)>& is_due) {
  std::vector<std::string> texts;
  std::vector<held_call> waiting;
  for (held_call& each : held_) {
    if (is_due(each)) {
      held_bytes_ -= each.text.size();
      texts.push_back(std::move(each.text));
    } else {
      waiting.push_back(std::move(each));
    }
  }
  held_ = std::move(waiting);
  WIREBIRD_ASSERT(held_.empty() == (held_bytes_ == 0));
  return texts;
}

/// A move redelivers the messages that seem unacknowledged, and a deletion leaves them in a work
/// queue. The engine also refuses to move a consumer whose inbox has not been withdrawn.
std::uint64_t call_order::acknowledgements_before(const broker::api_request& request,
                                                  broker::engine_link& link,
                                                  const push_inboxes& inboxes) const {
  const std::string_view call = api_call_of(request.subject);
  const bool creates = api_call_creates_consumer(call);
  if (!creates && !is_consumer_deletion(call)) return 0;
  const std::string_view consumer = protocol::consumer_of_call(call);
  const std::uint64_t mark =
      std::max(link.acknowledgement_mark(consumer), link.withdrawal_mark(consumer));
  if (mark <= confirmed_.position) return 0;
  if (!creates) return mark;
  const bool moves =
      request.text && inboxes.may_move(consumer, payload_behind_headers(request.text()));
  return moves ? mark : 0;
}

/// A new stream would store the messages that were meant for a deleted one. A new pull consumer
/// would count without the messages of its creator, and its first pull has to wait for the backlog
/// anyway.
std::uint64_t call_order::publishes_before(const broker::api_request& request,
                                           const broker::engine_link& link) const {
  if (!request.text) return 0;
  const std::string_view call = api_call_of(request.subject);
  if (api_call_configures_stream(call))
    return deleted_.empty() ? 0 : deleted_.position_before(payload_behind_headers(request.text()));
  if (!api_call_creates_consumer(call)) return 0;
  const std::uint64_t mark = link.publisher_mark(request.sender);
  if (mark <= confirmed_.position) return 0;
  return asks_for_push_consumer(payload_behind_headers(request.text())) ? 0 : mark;
}

const call_order::delayed_call* call_order::predecessor_of(const broker::api_request& request,
                                                           const tracked_calls& tracked) const {
  const auto found = delayed_.find(protocol::consumer_of_call(api_call_of(request.subject)));
  if (found == delayed_.end() || is_finished(found->second, tracked)) return nullptr;
  const delayed_call& latest = found->second;
  return latest.holds_all_senders || latest.sender == request.sender ? &latest : nullptr;
}

bool call_order::is_finished(const delayed_call& call, const tracked_calls& tracked) const {
  if (!call.reply.empty()) return !tracked.contains(call.reply);
  return std::max(call.wait.acknowledgements, call.wait.publishes) <= confirmed_.position;
}

}  // namespace wirebird::engine
