#include "dataplane/engine/call_order.hh"

#include "dataplane/base/check.hh"
#include "dataplane/engine/api_text.hh"
#include "dataplane/engine/stream_subjects.hh"
#include "protocol/consumer_names.hh"

#include <algorithm>
#include <ranges>
#include <utility>

namespace wirebird::engine {

void call_order::on_pong(const tracked_calls& tracked, instant now) {
  WIREBIRD_ASSERT(confirmed_.changes <= pinged_.changes && pinged_.changes <= changes_);
  WIREBIRD_ASSERT(confirmed_.position <= pinged_.position &&
                  confirmed_.messages <= pinged_.messages);
  confirmed_ = pinged_;
  confirmed_at_ = now;
  deleted_.on_confirmed(confirmed_.position);
  std::erase_if(delayed_, [&](const auto& each) { return is_finished(each.second, tracked); });
}

void call_order::forget_positions() noexcept {
  pinged_.position = confirmed_.position = 0;
  pinged_.messages = confirmed_.messages = passed_backlog_end_ = 0;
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
  if (link != nullptr) add_publishes(wait, request, *link);
  if (!held_.empty()) {
    wait.messages = std::max(wait.messages, held_.back().wait.messages);
    follow_patient_call(wait, request);
  }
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
                        !wait.includes_backlog() && wait.messages == 0 && !wait.is_patient &&
                        wait.response.empty();
  return may_pass ? std::nullopt : std::optional(std::move(wait));
}

std::uint64_t call_order::hold(const broker::api_request& request, std::string text, call_wait wait,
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
  held_.push_back({std::move(text), std::move(wait), now, ++calls_, request.sender});
  if (held_call& added = held_.back(); added.wait.is_patient) {
    added.stream = stream_changed_by(call);
    added.reply = request.reply;
  }
  return calls_;
}

void call_order::on_stream_info(std::uint64_t number, std::string_view response) {
  const auto update = std::ranges::lower_bound(held_, number, {}, &held_call::number);
  if (update != held_.end() && update->number == number &&
      keeps_subjects(payload_behind_headers(update->text), response))
    update->wait.backlog = 0;
}

std::vector<std::string> call_order::take_due(const tracked_calls& tracked, instant now) {
  return take_if([&](const held_call& each) {
    const call_wait& wait = each.wait;
    const instant since = wait.is_patient ? std::max(each.arrival, confirmed_at_) : each.arrival;
    return now - since >= hold_time_max ||
           (wait.changes <= confirmed_.changes &&
            std::max(wait.acknowledgements, wait.backlog) <= confirmed_.position &&
            (!awaits_publishes(wait) || now - each.arrival >= publish_wait_max) &&
            !tracked.contains(wait.response));
  });
}

std::vector<std::string> call_order::take_all() {
  delayed_.clear();
  return take_if([](const held_call&) { return true; });
}

instant call_order::next_publish_deadline(instant now) const noexcept {
  const auto first = std::ranges::find_if(held_, [&](const held_call& each) {
    return awaits_publishes(each.wait) && each.arrival + publish_wait_max > now;
  });
  return first == held_.end() ? never : first->arrival + publish_wait_max;
}

bool call_order::holds(std::string_view reply) const noexcept {
  return std::ranges::contains(held_, reply, &held_call::reply);
}

bool call_order::awaits_publishes(const call_wait& wait) const noexcept {
  return wait.publishes > confirmed_.position || wait.messages > confirmed_.messages;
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

/// A new stream would store the messages that were meant for a deleted one, and an update would
/// lose those of a subject that it removes. A purge would leave the messages of its caller, and a
/// new pull consumer would count without them.
void call_order::add_publishes(call_wait& wait, const broker::api_request& request,
                               broker::engine_link& link) const {
  if (!request.text) return;
  const std::string_view call = api_call_of(request.subject);
  if (api_call_configures_stream(call) && !deleted_.empty())
    wait.publishes = deleted_.position_before(payload_behind_headers(request.text()));
  const bool updates = is_stream_update(call) && !stream_changed_by(call).empty();
  const bool creates_consumer = api_call_creates_consumer(call);
  if (!updates && !creates_consumer && !call.starts_with("STREAM.PURGE.")) return;
  if (updates && link.backlog_end() > link.backlog_position()) {
    wait.backlog = link.backlog_end();
    wait.is_patient = true;
    return;
  }
  // Messages that have left the backlog since the last PING may be unread, and have no mark.
  const std::uint64_t mark = std::max(updates ? 0 : link.publisher_mark(request.sender),
                                      std::min(passed_backlog_end_, link.backlog_position()));
  const std::uint64_t messages = link.message_count();
  if (mark <= confirmed_.position && messages <= confirmed_.messages) return;
  if (creates_consumer && asks_for_push_consumer(payload_behind_headers(request.text()))) return;
  if (mark > confirmed_.position) wait.publishes = std::max(wait.publishes, mark);
  if (messages > confirmed_.messages) wait.messages = messages;
}

/// Otherwise an older update could overwrite a later one, or a stream could ask for a subject that
/// another stream has yet to give up.
void call_order::follow_patient_call(call_wait& wait, const broker::api_request& request) const {
  const std::string_view call = api_call_of(request.subject);
  const std::string_view stream = stream_changed_by(call);
  if (stream.empty()) return;
  const auto newest_first = held_ | std::views::reverse;
  auto earlier = std::ranges::find(newest_first, stream, &held_call::stream);
  if (earlier == newest_first.end() && api_call_configures_stream(call))
    earlier = std::ranges::find_if(newest_first, [&request](const held_call& each) {
      return each.wait.is_patient && each.sender == request.sender;
    });
  // A call would wait for itself if its client uses one reply subject for all calls.
  if (earlier == newest_first.end() || earlier->reply == request.reply) return;
  wait.response = earlier->reply;
  wait.is_patient = true;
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
