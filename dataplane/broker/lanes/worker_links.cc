#include "dataplane/broker/lanes/worker_links.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/lanes/lane_batch.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::broker {
namespace {

/// Detached records of all lanes together: enough for two lanes at full speed.
constexpr std::size_t detached_total_max = 2 * lane_capacity_bytes;

/// Enough to refuse all requests of a full lane. A worker reads its lanes before it sends more.
constexpr std::size_t report_backlog_bytes_max = 2 * lane_capacity_bytes;

/// The redirects of a full lane take up to five times its size, or refer to referred_bytes_max of
/// payload. A worker has memory for those of several lanes, and slows its lanes meanwhile.
constexpr std::size_t deferred_bytes_max = 4 * referred_bytes_max;
static_assert(referred_bytes_max >= 5 * lane_capacity_bytes);

std::size_t deliveries_max(const worker_link& to) noexcept {
  return to.to.out->delays_quiet_clients() ? quiet_lane_deliveries_max : bulk_lane_deliveries_max;
}

}  // namespace

worker_links::worker_links(const collaborators& with, const options& rules,
                           const crossing::peer_workers& place, shared_interest& interest)
    : with_(with),
      links_(place),
      shared_(interest),
      charged_copies_(interest_copies::of(rules, workers())),
      detached_bytes_max_(place.detached_bytes_max) {
  if (alone()) return;
  // A record also fits the ring itself, for when no more records can be detached.
  const std::size_t half_ring = links_.all.front().to.out->ring.record_bytes_max();
  lane_bytes_ = 2 * half_ring + detached_bytes_max_;
  record_bytes_ = std::min(lane_bytes_ / records_per_lane, half_ring * 3 / 4);
  short_record_bytes_ = std::min(record_bytes_, detached_record_bytes_min - 1);
}

void worker_links::tell_no_responders(unsigned worker, const crossing::no_responders& report) {
  worker_link& to = links_[worker];
  if (to.backlog.empty() && push(to, report)) return;
  if (to.backlog_bytes > report_backlog_bytes_max) return with_.counts.worker_notices_lost.add();
  with_.counts.no_responders_delayed.add();
  crossing::write(add_to_backlog(to, crossing::size_of(report)), report);
}

void worker_links::tell_leaf_joined(std::uint64_t link, std::string_view identity) {
  for (worker_link& each : links_.all) push_surely(each, crossing::leaf_joined{link, identity});
}

bool worker_links::can_signal_all() {
  return std::ranges::all_of(links_.all, [this](worker_link& to) {
    if (to.backlog.empty() && !reserve(to, crossing::size_of(crossing::route_signal{})).empty())
      return true;
    barriers_.ask_for_room(to);
    return false;
  });
}

mutable_bytes worker_links::add_to_backlog(worker_link& to, std::size_t size) {
  if (to.backlog.empty()) {
    ++backed_up_;
    with_.counts.worker_queues_full.add();
  }
  links_.holding.add(to.to.worker);
  to.backlog_bytes += size;
  to.backlog.push_back(std::string(size, '\0'));
  return {reinterpret_cast<std::uint8_t*>(to.backlog.back().data()), size};
}

void worker_links::push_backlog(worker_link& to) {
  if (to.backlog.empty()) return;
  while (!to.backlog.empty()) {
    const std::string& oldest = to.backlog.front();
    const mutable_bytes room = reserve(to, oldest.size());
    if (room.empty()) {
      barriers_.ask_for_room(to);
      return;
    }
    std::memcpy(room.data(), oldest.data(), oldest.size());
    commit(to);
    to.backlog_bytes -= oldest.size();
    to.backlog.pop_front();
  }
  --backed_up_;
}

mutable_bytes worker_links::defer_redirect(unsigned worker, std::size_t bytes,
                                           const stored_handle& message, std::size_t referred) {
  if (links_.deferred_bytes >= deferred_bytes_max) return {};
  links_.deferred_bytes += bytes + referred;
  links_.holding.add(worker);
  worker_link& to = links_[worker];
  barriers_.ask_for_room(to);
  to.redirects.push_back(
      {std::vector<std::uint8_t>(bytes), referred, referred == 0 ? nullptr : share(message)});
  return to.redirects.back().record;
}

/// Deferred redirects count as a busy publisher, so they leave room for quiet ones.
[[gnu::noinline]] void worker_links::push_redirects(worker_link& to) {
  const unsigned worker = to.to.worker;
  for (; !to.redirects.empty(); to.redirects.pop_front()) {
    const auto& [record, referred, message] = to.redirects.front();
    if (is_full_for_busy(to)) return barriers_.ask_for_room(to);
    if (!open_outlet(worker, record.size(), false, referred)) return;
    lane_outlet& out = outlets_[worker];
    std::memcpy(out.at, record.data(), record.size());
    out.at += record.size();
    close_outlet(worker);
    if (referred > 0) keep(worker, message, referred);
    links_.deferred_bytes -= record.size() + referred;
  }
  to.redirects = {};
}

/// Busy publishers leave a part of the lane free, so that a quiet one does not wait for room.
bool worker_links::is_full_for_busy(const worker_link& to) const noexcept {
  const crossing::byte_ring& ring = to.to.out->ring;
  const std::size_t used = ring.produced() - ring.consumed() + to.detached.bytes();
  return used > (lane_bytes_ - 2 * record_bytes_) >> to.to.out->congestion();
}

bool worker_links::open_outlet(unsigned worker, std::size_t bytes, bool is_busy,
                               std::size_t referred) {
  close_outlet(worker);
  worker_link& to = links_[worker];
  // A message of any size has room on a lane that refers to no other.
  const bool may_refer =
      referred == 0 || to.kept.empty() || to.kept_bytes + referred <= referred_bytes_max;
  mutable_bytes room;
  // Interest in the backlog goes first.
  if (to.backlog.empty() && may_refer && !(is_busy && is_full_for_busy(to))) {
    const std::size_t wanted =
        is_busy && referred == 0 && to.has_long_batches ? record_bytes_ : short_record_bytes_;
    if (wanted > bytes) room = reserve(to, wanted);
    if (room.empty()) room = reserve(to, bytes);
  }
  if (begin_outlet(worker, room)) return true;
  barriers_.ask_for_room(to);
  with_.counts.worker_queues_full.add();
  return false;
}

void worker_links::close_outlet(unsigned worker) noexcept {
  if (outlets_[worker].begin == nullptr) return;
  opened_.remove(worker);
  commit_outlet(worker);
}

[[gnu::noinline, gnu::flatten]] void worker_links::close_opened() noexcept {
  for (const unsigned worker : std::exchange(opened_, {})) commit_outlet(worker);
}

void worker_links::commit_outlet(unsigned worker) noexcept {
  lane_outlet& written = outlets_[worker];
  const auto bytes = static_cast<std::uint32_t>(written.at - written.begin);
  std::memcpy(written.begin + offsetof(lane_batch, bytes), &bytes, sizeof bytes);
  worker_link& to = links_[worker];
  to.has_long_batches = 2 * bytes > short_record_bytes_;
  if (!to.is_detaching) to.to.out->shorten(bytes);
  unreleased_bytes_ += bytes;
  commit(to);
  with_.counts.worker_messages_sent.add(written.messages);
  written = {};
}

bool worker_links::has_room_for_deliveries(unsigned worker) noexcept {
  worker_link& to = links_[worker];
  const std::uint64_t consumed = to.to.out->ring.consumed();
  for (; !to.charges.empty() && to.charges.front().position < consumed; to.charges.pop_front())
    to.charged_deliveries -= to.charges.front().deliveries;
  if (to.charged_deliveries < deliveries_max(to)) return true;
  barriers_.ask_for_room(to);
  return false;
}

void worker_links::charge_deliveries(unsigned worker, std::size_t deliveries) {
  worker_link& to = links_[worker];
  const bool is_open = outlets_[worker].begin != nullptr;
  const std::uint64_t position = to.to.out->ring.produced() - (is_open ? 0 : 1);
  if (to.charges.empty() || to.charges.back().position != position)
    to.charges.push_back({position, 0});
  to.charges.back().deliveries += deliveries;
  to.charged_deliveries += deliveries;
  // With several records, this worker refills the lane before it is empty.
  if (to.charges.back().deliveries >= deliveries_max(to) / 4) close_outlet(worker);
}

void worker_links::keep(unsigned worker, const stored_handle& message, std::size_t bytes) {
  worker_link& to = links_[worker];
  to.kept.push_back({to.to.out->ring.produced(), bytes, share(message)});
  to.kept_bytes += bytes;
  links_.holding.add(worker);
}

mutable_bytes worker_links::reserve(worker_link& to, std::size_t size) {
  close_outlet(to.to.worker);
  crossing::lane& lane = *to.to.out;
  const bool fits_ring = size <= lane.record_bytes_max();
  if (!fits_ring || (size >= detached_record_bytes_min && detached_bytes_max_ > 0)) {
    const mutable_bytes room = reserve_detached(to, size);
    if (!room.empty() || !fits_ring) return room;
  }
  return lane.reserve(size);
}

mutable_bytes worker_links::reserve_detached(worker_link& to, std::size_t size) {
  crossing::lane& lane = *to.to.out;
  const std::size_t held = to.detached.bytes();
  const bool is_within_limits =
      held + size <= detached_bytes_max_ && detached_total_ + size <= detached_total_max;
  // A record that is too long for the ring must not depend on other lanes or on the arena.
  const bool must_pass = size > lane.record_bytes_max() && to.detached.empty();
  if (!is_within_limits && !must_pass) return {};
  const mutable_bytes address = lane.reserve(crossing::size_of(crossing::detached{}));
  if (address.empty()) return {};
  mutable_bytes room = to.detached.add_in_arena(size, with_.memory);
  if (room.empty() && must_pass) room = to.detached.add_on_heap(size);
  if (room.empty()) return {};
  crossing::write(address, crossing::detached{room});
  detached_total_ += to.detached.bytes() - held;
  links_.holding.add(to.to.worker);
  to.is_detaching = true;
  return room;
}

void worker_links::commit(worker_link& to) noexcept {
  to.to.out->commit();
  links_.unreleased.add(to.to.worker);
  if (std::exchange(to.is_detaching, false)) to.detached.set_position(to.to.out->ring.produced());
}

void worker_links::release_acknowledged(worker_link& to) noexcept {
  const std::uint64_t consumed = to.to.out->ring.consumed();
  while (!to.kept.empty() && to.kept.front().position <= consumed) {
    to.kept_bytes -= to.kept.front().bytes;
    to.kept.pop_front();
  }
  detached_total_ -= to.detached.bytes();
  to.detached.release(consumed);
  detached_total_ += to.detached.bytes();
}

void worker_links::on_arrived_done(unsigned worker) noexcept {
  links_[worker].is_stalled = false;
  links_.unacknowledged.add(worker);
}

void worker_links::resume(instant now) {
  shared_.directory().table.free_returned(self());
  barriers_.check_arrived(now);
  links_.awaited = {};
  for (const unsigned worker : links_.holding) {
    worker_link& to = links_[worker];
    release_acknowledged(to);
    push_backlog(to);
    if (!to.redirects.empty()) push_redirects(to);
    if (to.backlog.empty() && to.kept.empty() && to.detached.empty() && to.redirects.empty())
      links_.holding.remove(worker);
  }
  if (backed_up_ == 0) barriers_.mark_if_wanted();
  if (barriers_.pass_mark()) {
    finish_removals(nullptr);  // before the PONGs that confirm them
    barriers_.on_known(now);
  }
  if (!is_backed_up()) barriers_.on_lanes_free(now);
}

void worker_links::release_records() noexcept {
  // A client may be closed within a batch, whose earlier messages lie in the open records.
  if (!opened_.empty()) close_opened();
  const std::uint64_t stamp = links_.clock->now();
  for (const unsigned worker : links_.unreleased) links_[worker].to.out->publish(stamp);
  links_.clock->release(self());
  links_.unconfirmed.add(links_.unreleased);
  links_.written.add(std::exchange(links_.unreleased, {}));
  unreleased_bytes_ = 0;
}

[[gnu::noinline]] void worker_links::acknowledge() noexcept {
  // on_arrived_done() adds a stalled lane again.
  const crossing::worker_set lanes = std::exchange(links_.unacknowledged, {});
  for (const unsigned worker : lanes)
    if (!links_[worker].is_stalled) links_[worker].to.in->ring.acknowledge();
  std::atomic_thread_fence(std::memory_order_seq_cst);
  for (const unsigned worker : lanes) {
    const worker_link& from = links_[worker];
    if (!from.is_stalled && from.to.in->producer_waits()) from.to.wakes->ring();
  }
}

void worker_links::wake_peers() noexcept {
  publish();
  if (links_.written.empty()) return;
  std::atomic_thread_fence(std::memory_order_seq_cst);
  for (const unsigned worker : std::exchange(links_.written, {}))
    links_[worker].to.wakes->ring_after_fence();
}

bool worker_links::has_news() noexcept {
  if (alone()) return false;
  if (backed_up_ == 0 && barriers_.wants_mark()) return true;
  links_.unread.add(links_.senders->take());
  for (const unsigned worker : links_.unread) {
    // The producer of a record that is not released yet rings the doorbell afterwards.
    const byte_view entry = links_[worker].to.in->ring.front();
    if (!entry.empty() && crossing::lane::stamp_of(entry) < links_.clock->released(worker))
      return true;
  }
  for (const unsigned worker : links_.awaited) {
    const worker_link& to = links_[worker];
    const std::uint64_t consumed = to.to.out->ring.consumed();
    // A worker that had emptied the lane before it was asked will not ring.
    if (consumed != to.consumed_seen || consumed == to.to.out->ring.produced()) return true;
  }
  return false;
}

bool worker_links::is_settled() const noexcept {
  return links_.holding.empty() && std::ranges::all_of(links_.all, [](const worker_link& each) {
           return each.to.out->ring.consumed() == each.to.out->ring.produced();
         });
}

}  // namespace wirebird::broker
