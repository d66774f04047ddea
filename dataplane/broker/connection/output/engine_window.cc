#include "dataplane/broker/connection/output/engine_window.hh"

#include "dataplane/base/check.hh"
#include "protocol/consumer_names.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <functional>

namespace wirebird::broker {

namespace {

/// Smaller segments of a backlog are joined, so that their list stays short.
constexpr std::uint64_t engine_segment_bytes_min = 16 * 1024;

std::uint64_t key_of_consumer(std::string_view consumer) noexcept {
  return std::hash<std::string_view>()(consumer);
}

}  // namespace

engine_window::engine_window(stream::connection& transport, stream::handler& link, arena& memory,
                             const std::uint64_t& messages) noexcept
    : filter(transport, link, memory), messages_(messages), counted_messages_(messages) {}

stream::send_queue& engine_window::acknowledgement_output(std::uint64_t sender,
                                                          std::string_view subject,
                                                          std::size_t count,
                                                          std::uint64_t passed_bytes_max) {
  has_consumer_change_ = true;
  if (!is_full_) return output();
  if (std::max(publisher_mark(sender), requesters_.of(sender)) > released() ||
      passed_bytes() > std::max<std::uint64_t>(passed_bytes_max, transport_bytes_max)) {
    mark_sender(requesters_, sender);
    acknowledgements_.set(key_of_consumer(protocol::consumer_of_ack(subject)), next_mark(),
                          released());
    return output();
  }
  counted_messages_ += count;
  return below().output();
}

std::uint64_t engine_window::passed_bytes() noexcept {
  const stream::send_queue& transport = below().output();
  return transport.end_position() - std::max(transport.begin_position(), released_end_);
}

std::uint64_t engine_window::publisher_mark(std::uint64_t sender) const noexcept {
  return std::max(publishers_.of(sender), other_senders_mark_);
}

std::uint64_t engine_window::acknowledgement_mark(std::string_view consumer) const noexcept {
  return acknowledgements_.of(key_of_consumer(consumer));
}

bool engine_window::defer_withdrawal(std::string_view subject, std::string_view queue,
                                     std::string_view consumer) {
  if (acknowledgement_mark(consumer) <= released() || output().empty()) return false;
  end_segment();
  return withdrawals_.add(subject, queue, consumer, output().end_position());
}

void engine_window::mark_sender(queue_marks& of_kind, std::uint64_t sender) {
  if (!of_kind.set(sender, next_mark(), released())) other_senders_mark_ = next_mark();
}

void engine_window::on_ping() {
  ++pings_;
  pinged_load_ = released_load_;
  open_pings_.push_back(released_load_);
}

bool engine_window::on_pong(instant now) {
  if (open_pings_.empty()) return false;
  read_load_ = open_pings_.front();
  open_pings_.pop_front();
  const bool is_awaited = pings_ - open_pings_.size() == awaited_ping_;
  if (is_full_ && release()) below().flush(now);
  return is_awaited;
}

void engine_window::on_progress(instant now) {
  if (is_full_ && release()) below().flush(now);
  const std::uint64_t begin = output().begin_position();
  if (std::exchange(reported_begin_, begin) != begin || output().empty()) user().on_progress(now);
}

void engine_window::flush(instant now) {
  release();
  below().flush(now);
}

void engine_window::close(instant now) {
  release_all();
  below().close(now);
}

void engine_window::abort(instant now) {
  discard();
  below().abort(now);
}

void engine_window::on_ended(stream::end_reason reason, instant now) {
  discard();
  user().on_ended(reason, now);
}

bool engine_window::has_room() noexcept {
  const stream::send_queue& transport = below().output();
  if (transport.begin_position() < released_end_ && transport.pinned_bytes() >= transport_bytes_max)
    return false;
  // If there was no memory for a PING, no PONG would make room again.
  return released_load_ - read_load_ < unread_load_max || open_pings_.empty();
}

void engine_window::update_fullness() noexcept {
  if (!std::exchange(is_full_, !has_room()) || is_full_) return;
  publishers_.clear();
  requesters_.clear();
  // The engine has yet to read the acknowledgements whose marks are forgotten here.
  has_consumer_change_ = has_consumer_change_ || !acknowledgements_.empty();
  acknowledgements_.clear();
}

void engine_window::end_segment() {
  const std::size_t count = backlog_.size();
  const std::uint64_t begin = count == 0 ? output().begin_position() : backlog_.back().end;
  const std::uint64_t end = output().end_position();
  if (end == begin) return;
  // The count is ahead if there was no memory for an acknowledgement.
  const std::uint64_t new_messages = messages_ - std::min(messages_, counted_messages_);
  counted_messages_ += new_messages;
  const segment next{end, end - begin + message_load * new_messages};
  if (count > 1 && end - backlog_[count - 2].end < engine_segment_bytes_min &&
      !withdrawals_.has_mark(begin))
    backlog_.back() = {end, backlog_.back().load + next.load};
  else
    backlog_.push_back(next);
}

void engine_window::release_segment() {
  const segment first = backlog_.front();
  backlog_.pop_front();
  stream::send_queue& transport = below().output();
  for (std::uint64_t at = output().begin_position(); at < first.end;) {
    const auto most = std::min<std::uint64_t>(first.end - at, arena::block_bytes_max);
    slice piece = output().share(at, static_cast<std::uint32_t>(most));
    at += piece.size();
    transport.append(std::move(piece));
  }
  output().acknowledge(first.end);
  write_due_withdrawals();
  released_end_ = transport.end_position();
  released_load_ += first.load;
  if (released_load_ - pinged_load_ >= load_between_pings &&
      transport.append_copy(as_bytes(protocol::ping_line)))
    on_ping();
}

void engine_window::write_due_withdrawals() {
  for (;;) {
    const std::string_view line = withdrawals_.first_due(released());
    if (line.empty() || !below().output().append_copy(as_bytes(line))) return;
    withdrawals_.pop_first();
    has_consumer_change_ = true;
  }
}

bool engine_window::release() {
  WIREBIRD_ASSERT(is_full_ || backlog_.empty());
  write_due_withdrawals();  // those for which there was no memory
  end_segment();
  const std::size_t before = backlog_.size();
  // Output that was written while there was room may contain lines of interest and PINGs.
  if (!is_full_ && before > 0) release_segment();
  while (!backlog_.empty() && has_room()) release_segment();
  update_fullness();
  WIREBIRD_ASSERT(is_full_ || output().empty());
  WIREBIRD_ASSERT(!is_full_ || !open_pings_.empty() || !below().output().empty());
  return backlog_.size() < before;
}

void engine_window::release_all() {
  end_segment();
  while (!backlog_.empty()) release_segment();
  update_fullness();
}

void engine_window::discard() noexcept {
  backlog_.clear();
  withdrawals_ = {};
  output().clear();
}

}  // namespace wirebird::broker
