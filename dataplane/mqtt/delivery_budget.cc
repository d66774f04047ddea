#include "dataplane/mqtt/delivery_budget.hh"

#include "dataplane/base/check.hh"
#include "dataplane/mqtt/mqtt_client.hh"

#include <algorithm>
#include <utility>

namespace wirebird::mqtt {

namespace {

/// A session may always hold this much, so that an alarm does not wait for the backlogs of others.
constexpr std::size_t unbudgeted_bytes = 2048;
constexpr std::size_t reserved_bytes_max = std::size_t{64} * 1024;
/// This fills a line of 400 Mbit/s to a JetStream that is 80 ms away.
constexpr std::size_t read_ahead_bytes_max = std::size_t{4} * 1024 * 1024;

}  // namespace

delivery_budget::delivery_budget(worker_services& worker) noexcept
    : worker_(worker), limit_bytes_(worker.output_bytes_max() / 2) {}

std::size_t delivery_budget::load_of(const mqtt_store& of) const noexcept {
  return of.delivery_bytes / 4 + used_bytes_;
}

bool delivery_budget::has_room(const mqtt_store& of) const noexcept {
  return load_of(of) < limit_bytes_;
}

std::size_t delivery_budget::spare_bytes(const mqtt_store& of) const noexcept {
  const std::size_t half = limit_bytes_ / 2;
  const auto left_of = [used = load_of(of)](std::size_t all) { return all - std::min(all, used); };
  // Stalled devices may fill the budget for long. A reserve beyond it lets smaller messages pass.
  return std::max(std::min(left_of(half) / 8, read_ahead_bytes_max),
                  std::min(left_of(limit_bytes_ + half) / 128, reserved_bytes_max));
}

bool delivery_budget::is_free(const mqtt_store& of) const noexcept {
  return has_room(of) && !waiting_.contains(of.account.id());
}

void delivery_budget::wait(mqtt_session& session, std::size_t message_bytes) {
  waiting_sessions& all = waiting_[session.store.account.id()];
  all.by_turn.emplace(all.fair_bytes + message_bytes,
                      std::pair(session.weak_from_this(), message_bytes));
  if (has_room(session.store)) serve_soon();
}

void delivery_budget::change(mqtt_store& of, std::size_t before, std::size_t after) {
  WIREBIRD_ASSERT(before <= of.delivery_bytes && of.delivery_bytes <= used_bytes_);
  of.delivery_bytes += after - before;
  used_bytes_ += after - before;
  if (after < before && !waiting_.empty()) serve_soon();
}

/// Each account gets one turn in a step.
void delivery_budget::serve_soon() {
  if (std::exchange(will_serve_, true)) return;
  worker_.soon([this] {
    will_serve_ = false;
    for (auto each = waiting_.begin(); each != waiting_.end();) {
      auto& [sessions, fair_bytes] = each->second;
      const auto [weak, bytes] = sessions.begin()->second;
      const auto next = weak.lock();
      if (next == nullptr || has_room(next->store)) {
        fair_bytes += bytes / sessions.size() + 1;
        sessions.erase(sessions.begin());
        if (next != nullptr && next->client() != nullptr) next->share.on_turn();
        serve_soon();
      }
      each = sessions.empty() ? waiting_.erase(each) : std::next(each);
    }
  });
}

delivery_budget& delivery_share::budget() const noexcept {
  return store_.service.budget;
}

bool delivery_share::admits(std::size_t bytes) {
  const std::size_t held = encoded_bytes + output_bytes_;
  const std::size_t waiting = encoded_bytes + unsent_bytes_;
  // Later messages that are requested already could not leave without this one.
  if (held + bytes <= unbudgeted_bytes || (held == 0 && requested_bytes > 0) ||
      waiting + bytes <= budget().spare_bytes(store_))
    return true;
  if (waiting >= window_bytes_) return false;
  if (has_turn_ || budget().is_free(store_)) return true;
  if (!std::exchange(is_waiting_, true)) budget().wait(session_, bytes);
  return false;
}

bool delivery_share::admits_ahead(std::size_t ahead, std::size_t bytes, bool is_due) const {
  const std::size_t waiting = encoded_bytes + unsent_bytes_ + requested_bytes + ahead + bytes;
  return waiting <= budget().spare_bytes(store_) ||
         (is_due && waiting <= window_bytes_ && (has_turn_ || budget().is_free(store_)));
}

bool delivery_share::has_room_for_repetition() const noexcept {
  return has_room_in_output() ||
         unsent_bytes_ < std::min(budget().spare_bytes(store_), worker_.rules.max_pending / 4);
}

void delivery_share::on_written(std::size_t bytes) noexcept {
  output_bytes_ += bytes;
  unsent_bytes_ += bytes;
  has_written_ = true;
}

void delivery_share::update() {
  if (output_bytes_ > 0) {
    const broker::output_range output = client_->port->output_positions();
    if (std::exchange(has_written_, false)) output_end_ = output.end;
    const auto bytes_behind = [this](std::uint64_t position) {
      return std::min<std::size_t>(output_bytes_, output_end_ - std::min(output_end_, position));
    };
    output_bytes_ = bytes_behind(output.begin);
    unsent_bytes_ = bytes_behind(output.sent);
    // Live messages may keep the output long for ever, so the stored ones get a share of it.
    window_bytes_ = window_bytes_min + (output.end - std::min(output.end, output.sent)) / 16;
  }
  const std::size_t bytes = requested_bytes + encoded_bytes + output_bytes_;
  budget().change(store_, std::exchange(reported_bytes_, bytes), bytes);
}

void delivery_share::on_turn() {
  is_waiting_ = false;
  has_turn_ = true;
  session_.deliveries.send_queued();
  has_turn_ = false;
}

void delivery_share::release() {
  budget().change(store_, std::exchange(reported_bytes_, 0), 0);
}

}  // namespace wirebird::mqtt
