#include "dataplane/worker/subscription_writer.hh"

#include "protocol/plane/memory_layout.hh"

#include <algorithm>
#include <utility>

namespace wirebird::worker {

namespace {

using protocol::plane::piece_head;

constexpr std::size_t piece_bytes_max = protocol::plane::piece_record_bytes - sizeof(piece_head);
/// A filter may accept nothing for a long time, and control must see that the worker is alive.
constexpr std::uint64_t steps_per_piece_max = 1024;

}  // namespace

bool subscription_writer::step(broker::broker& from) {
  if (const std::unique_ptr<request> next{asked_.exchange(nullptr)}) begin(from, std::move(*next));
  if (piece_number_ == 0) return false;
  if (unwritten_.empty() && !is_walk_over_) walk(from);
  const std::size_t size = std::min(unwritten_.size(), piece_bytes_max - piece_bytes_);
  protocol::plane::store_words(record_ + sizeof(piece_head) + piece_bytes_, unwritten_.data(),
                               size);
  piece_bytes_ += size;
  unwritten_.erase(0, size);
  if (piece_bytes_ < piece_bytes_max && !is_walk_over_ && ++steps_ % steps_per_piece_max != 0)
    return true;
  finish_piece();
  return false;
}

void subscription_writer::begin(broker::broker& from, request next) {
  piece_number_ = next.number;
  piece_bytes_ = 0;
  if (!next.window) return;
  filter_ = std::move(next.filter);
  window_ = *next.window;
  is_walk_over_ = window_.counts_all == 0 && window_.take == 0;
  next_client_ = filter_.of_clients ? 0 : filter_.connections.size();
  in_client_ = {};
  accepted_ = steps_ = 0;
  unwritten_.clear();
  from.begin_listing({.has_clients = filter_.of_clients && filter_.connections.empty(),
                      .has_links = filter_.of_links,
                      .account = filter_.account_id});
}

void subscription_writer::walk(broker::broker& from) {
  if (next_client_ == filter_.connections.size())
    is_walk_over_ = from.list_subscriptions(slots_per_step, *this);
  else if (from.list_subscriptions_of(filter_.connections[next_client_], in_client_, slots_per_step,
                                      *this))
    ++next_client_;
  if (window_.counts_all == 0 && is_window_full()) is_walk_over_ = true;
}

void subscription_writer::on_subscription(const broker::subscription_summary& one) noexcept {
  if (!filter_.accepts(one.client, one.account_id, one.subject, one.queue)) return;
  const bool is_in_window = accepted_ >= window_.skip && !is_window_full();
  ++accepted_;
  if (!is_in_window) return;
  const protocol::plane::subscription_head head{
      .cid = one.client,
      .msgs = one.delivered,
      .max = one.max,
      .account_id = one.account_id,
      .subject_bytes = static_cast<std::uint32_t>(one.subject.size()),
      .queue_bytes = static_cast<std::uint32_t>(one.queue.size()),
      .sid_bytes = static_cast<std::uint32_t>(one.sid.size()),
      .reserved = 0};
  const std::size_t end = unwritten_.size() + head.entry_bytes();
  unwritten_.append(reinterpret_cast<const char*>(&head), sizeof head);
  unwritten_.append(one.subject).append(one.queue).append(one.sid).resize(end);
}

void subscription_writer::finish_piece() noexcept {
  using protocol::plane::store_word;
  const bool is_last = is_walk_over_ && unwritten_.empty();
  if (is_last) unwritten_.shrink_to_fit();
  store_word(record_ + offsetof(piece_head, bytes), piece_bytes_);
  store_word(record_ + offsetof(piece_head, accepted), accepted_);
  store_word(record_ + offsetof(piece_head, steps), steps_);
  store_word(record_ + offsetof(piece_head, is_last), is_last ? 1 : 0);
  store_word(record_ + offsetof(piece_head, number), std::exchange(piece_number_, 0));
}

}  // namespace wirebird::worker
