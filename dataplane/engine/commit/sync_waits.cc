#include "dataplane/engine/commit/sync_waits.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::engine {

using protocol::commit_event;
using protocol::commit_scope;

namespace {

bool passes_if_on_disk(const storage_claim& claim) noexcept {
  return claim.sequence > 0 && claim.kind != claim_kind::publish_ack &&
         claim.kind != claim_kind::response;
}

bool passes_failed_sync(claim_kind kind) noexcept {
  return kind == claim_kind::response || kind == claim_kind::read;
}

}  // namespace

sync_waits::sync_waits(commit_statistics& statistics)
    : statistics_(statistics), names_(make(commit_scope::names, {}, {})) {}

sync_waits::point sync_waits::find(commit_scope scope, std::string_view account,
                                   std::string_view name) {
  return points_.find(std::tuple(scope, name, account));
}

sync_waits::point sync_waits::make(commit_scope scope, std::string_view account,
                                   std::string_view name) {
  return points_.try_emplace(key(scope, name, account)).first;
}

bool sync_waits::has_stream(std::string_view account, std::string_view name) const {
  return points_.contains(std::tuple(commit_scope::stream, name, account));
}

sync_waits::point sync_waits::awaited(std::string_view account, const storage_claim& claim) {
  if (claim.scope == commit_scope::names) return points_.end();
  if (claim.scope == commit_scope::account)
    return has_streams_in(account) ? make(claim.scope, account, {}) : points_.end();
  const bool is_log = claim.scope == commit_scope::log;
  const auto found = is_log ? find(commit_scope::log, {}, claim.name)
                            : find(commit_scope::stream, account, claim.name);
  if (found == points_.end() || found->second.announced == commit_event::exempt)
    return points_.end();
  sync_point& state = found->second;
  // A leader's entries are on its disk before its followers get them, unless they passed early.
  if (state.announced == commit_event::replicated)
    return claim.kind == claim_kind::publish_ack ? find(commit_scope::log, {}, {}) : points_.end();
  if (is_log && std::exchange(state.term, claim.term) != claim.term) state.released = 0;
  if (!passes_if_on_disk(claim) || claim.sequence > state.released) return found;
  // The response that creates a consumer would otherwise arrive behind all of its deliveries.
  return claim.is_first_delivery ? find(commit_scope::consumers, account, claim.name)
                                 : points_.end();
}

bool sync_waits::must_wait(std::string_view account, const storage_claim& claim) {
  return awaits_names() || awaited(account, claim) != points_.end();
}

std::uint64_t sync_waits::take_ticket(point at) {
  sync_point& state = at->second;
  if (!state.is_busy()) due_.push_back(at);
  return state.wanted = state.sent + 1;
}

void sync_waits::add(held_entry& entry, std::string_view account, const storage_claim& claim) {
  entry.account = account;
  entry.name = claim.name;
  entry.claim = claim;
  entry.claim.name = {};
  may_have_early_ =
      may_have_early_ || claim.kind == claim_kind::read || claim.kind == claim_kind::log_entries;
  if (!awaits_names()) return on_names_known(entry);
  entry.ticket = names_->second.wanted;
  names_->second.waiting.push_back(&entry);
}

void sync_waits::on_names_known(held_entry& entry) {
  storage_claim claim = entry.claim;
  claim.name = entry.name;
  const auto at = awaited(entry.account, claim);
  if (at == points_.end()) return entry.queue->release(entry);
  const commit_scope scope = std::get<0>(at->first);
  // These two exist only while they have a request, which is all that the message waits for.
  const bool joins = scope == commit_scope::consumers ||
                     (scope == commit_scope::log && claim.scope != commit_scope::log);
  entry.ticket = joins ? at->second.wanted : take_ticket(at);
  entry.claim.term = at->second.term;
  at->second.waiting.push_back(&entry);
  ++statistics_.messages;
  if (claim.scope == commit_scope::consumers)
    entry.consumers_ticket = take_ticket(make(claim.scope, entry.account, entry.name));
}

void sync_waits::append_requests(std::string& output, instant now) {
  for (const point each : due_) {
    const auto& [scope, name, account] = each->first;
    WIREBIRD_ASSERT(!each->second.is_open() && each->second.is_busy());
    ++each->second.sent;
    open_since_.insert(each->second.sent_at = now);
    protocol::append_commit_message(output, {commit_event::request, scope, account, name});
  }
  due_.clear();
  show_oldest_request();
}

void sync_waits::on_message(const protocol::commit_message& message) {
  if (message.event != commit_event::synced && message.event != commit_event::failed)
    return announce(message);
  const auto at = find(message.scope, message.account, message.name);
  if (at != points_.end() && at->second.is_open())
    on_answer(at, message.event == commit_event::synced);
}

void sync_waits::on_answer(point at, bool is_synced) {
  sync_point& state = at->second;
  ++state.answered;
  open_since_.erase(open_since_.find(state.sent_at));
  show_oldest_request();
  if (state.is_busy()) due_.push_back(at);
  for (const held_entry* const each : state.waiting)
    if (is_synced && each->ticket <= state.answered && each->claim.term == state.term)
      state.released = std::max(state.released, each->claim.sequence);
  const bool is_announced = state.announced == commit_event::held;
  std::erase_if(state.waiting, [&](held_entry* each) {
    const bool is_on_disk = is_announced && passes_if_on_disk(each->claim) &&
                            each->claim.term == state.term &&
                            each->claim.sequence <= state.released;
    if (each->ticket > state.answered && !is_on_disk) return false;
    if (at == names_)
      on_names_known(*each);
    else if (is_synced || passes_failed_sync(each->claim.kind))
      on_stream_synced(*each);
    else
      each->queue->drop(*each);
    return true;
  });
  erase_if_unused(at);
}

// If the point of the consumers has been erased and made again, its numbers have started again.
// The entry then waits for one needless request at most.
void sync_waits::on_stream_synced(held_entry& entry) {
  const std::uint64_t ticket = std::exchange(entry.consumers_ticket, 0);
  const auto at =
      ticket == 0 ? points_.end() : find(commit_scope::consumers, entry.account, entry.name);
  if (at == points_.end() || ticket <= at->second.answered) return entry.queue->release(entry);
  entry.ticket = std::min(ticket, at->second.wanted);
  at->second.waiting.push_back(&entry);
}

void sync_waits::announce(const protocol::commit_message& message) {
  const auto at = make(message.scope, message.account, message.name);
  sync_point& state = at->second;
  const bool was_counted = std::exchange(state.announced, message.event) != commit_event::exempt;
  const bool is_counted = message.event != commit_event::exempt;
  state.released = 0;
  ++state.term;
  if (is_counted && !was_counted) ++stream_counts_[std::string(message.account)];
  if (was_counted && !is_counted)
    if (const auto count = stream_counts_.find(message.account); --count->second == 0)
      stream_counts_.erase(count);
  erase_if_unused(at);
}

void sync_waits::erase_if_unused(point at) {
  if (at == names_ || at->second.is_busy() || at->second.announced != commit_event::exempt) return;
  WIREBIRD_ASSERT(at->second.waiting.empty());
  points_.erase(at);
}

void sync_waits::release_early() {
  if (!std::exchange(may_have_early_, false)) return;
  for (auto& [name, state] : points_)
    std::erase_if(state.waiting, [this](held_entry* each) {
      const claim_kind kind = each->claim.kind;
      if (kind != claim_kind::read && kind != claim_kind::log_entries) return false;
      on_passed_early(kind);
      each->queue->release(*each);
      return true;
    });
}

void sync_waits::on_passed_early(claim_kind kind) {
  ++statistics_.unsynced_messages;
  if (kind == claim_kind::log_entries)
    static_cast<void>(take_ticket(make(commit_scope::log, {}, {})));
}

void sync_waits::forget(const held_queue& queue) {
  if (queue.empty()) return;
  for (auto& [name, state] : points_)
    std::erase_if(state.waiting,
                  [&queue](const held_entry* each) { return each->queue == &queue; });
}

void sync_waits::reset(bool is_all_synced) {
  for (auto& [name, state] : points_)
    for (held_entry* const each : state.waiting)
      is_all_synced ? each->queue->release(*each) : each->queue->drop(*each);
  points_.clear();
  due_.clear();
  open_since_.clear();
  stream_counts_.clear();
  names_ = make(commit_scope::names, {}, {});
  show_oldest_request();
}

void sync_waits::show_oldest_request() noexcept {
  const std::chrono::nanoseconds since =
      open_since_.empty() ? duration() : open_since_.begin()->time_since_epoch();
  statistics_.waiting_since_ns = static_cast<std::uint64_t>(since.count());
}

}  // namespace wirebird::engine
