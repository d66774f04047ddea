// The system calls of a connection: what is read, written and thrown away.
#include "dataplane/base/check.hh"
#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/limits.hh"
#include "dataplane/sockets/rings/ring_channel.hh"
#include "dataplane/sockets/socket_error.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <span>
#include <utility>

#include <sys/ioctl.h>
#include <sys/socket.h>

namespace wirebird::sockets {

namespace {

static_assert(batched_bytes_max <= UINT16_MAX);

/// Names the first `bytes` of the output, or as many as fit. returns: the number of pieces.
template <std::size_t Count>
std::size_t gather_pieces(const stream::send_queue& output, std::size_t bytes,
                          std::array<iovec, Count>& pieces) noexcept {
  const std::size_t found = std::min(output.pieces(), Count);
  std::size_t count = 0;
  for (; count < found && bytes > 0; ++count) {
    const byte_view run = output.piece(count);
    const std::size_t size = std::min(run.size(), bytes);
    pieces[count] = {const_cast<std::uint8_t*>(run.data()), size};
    bytes -= size;
  }
  return count;
}

}  // namespace

ssize_t connection::read_some(mutable_bytes into, int flags) noexcept {
  if (rings_) return rings_->read(into);
  return recv(descriptor_, into.data(), into.size(), MSG_DONTWAIT | flags);
}

std::size_t connection::receive(instant now) {
  const mutable_bytes room = shared_.block.room();
  if (room.empty()) {
    shared_.counts.reads_without_memory.add();
    wait_for_memory(now);
    return 0;
  }
  std::size_t bytes_max = meter_.quantum(shared_.tasks);
  if (precedence_ == precedence::second && shared_.tasks.has_quiet_clients())
    bytes_max = std::min(bytes_max, second_read_bytes_max);
  const bool may_ask_for_rings = !has_spoken_ && process_.is_local && !rings_ && !is_background();
  const bool saves_memory = unread_.empty() && shared_.has_much_unread();
  // Bytes that stayed in a ring could change before the handler sees them again.
  const bool peeks = saves_memory && !rings_ && !may_ask_for_rings;
  if (saves_memory) bytes_max = std::min(bytes_max, peeks ? peek_bytes_max : short_read_bytes_max);
  if (const std::size_t long_max = std::min(bytes_max, unread_bytes_max - unread_.size());
      long_max > room.size() && may_read_long(now))
    return receive_long(room, long_max, now);
  const std::size_t most = std::min(room.size(), bytes_max);
  const ssize_t count = read_some(room.first(most), peeks ? MSG_PEEK : 0);
  if (count > 0) {
    const auto size = static_cast<std::uint32_t>(count);
    if (size < most) ready_.on_short_read();
    list_hook<aside_tag>::unlink();
    (rings_ ? shared_.counts.shm_reads : shared_.counts.receives).add();
    if (may_ask_for_rings && as_text(room.first(size)).starts_with(protocol::shm::request_prefix)) {
      switch_to_rings(as_text(room.first(size)), now);
      return 0;
    }
    has_spoken_ = true;
    if (peeks) {
      unread_.add_peeked(shared_.block.take(size));
      return size;
    }
    shared_.counts.received_bytes.add(size);
    // The short step of a ring leaves out only the input that ends a silence.
    const bool is_lone = meter_.is_lone(shared_.tasks, size) && unread_.empty() &&
                         (!rings_ || class_at(now) == stream::work_class::transition);
    if (is_lone && offer_lone(room.first(size), now)) return 0;
    unread_.add(shared_.block.take(size));
    return size;
  }
  on_nothing_received(count == 0 ? 0 : errno, now);
  return 0;
}

bool connection::take_lone_from_ring(instant now) {
  if (!ready_.is_readable() || ready_.has_end() || phase_ != phase::open || failure_ || paused_ ||
      offer_due_ || send_due_ || progress_due_ || !unread_.empty() || !shared_.batch.empty() ||
      !shared_.tasks.runs_alone() || meter_.class_at(now, false) != stream::work_class::interactive)
    return false;
  std::array<std::uint8_t, stream::policy::small_batch_bytes> copy;
  const std::size_t size = rings_->begin_lone_read(copy);
  if (size == 0) return false;
  WIREBIRD_ASSERT(meter_.is_lone(shared_.tasks, size));
  if (!offer_lone({copy.data(), size}, now)) {
    rings_->undo_lone_read(size);
    return false;
  }
  shared_.counts.shm_reads.add();
  shared_.counts.received_bytes.add(size);
  ready_.on_short_read();
  // The rings are gone if the handler has closed the connection, and its last send has failed.
  if (rings_) rings_->end_lone_read(now);
  return true;
}

// The quantum counts only the handler's time. Beside quiet clients, the kernel's copy of one block
// already takes a large part of the slice.
bool connection::may_read_long(instant now) const noexcept {
  return !shared_.tasks.has_quiet_clients() && !rings_ &&
         class_at(now) == stream::work_class::input && shared_.has_room_for_long_read();
}

[[gnu::noinline]] std::size_t connection::receive_long(mutable_bytes room, std::size_t bytes_max,
                                                       instant now) {
  std::array<slice, read_blocks_max> blocks;  // the first piece lies in the shared block
  std::array<iovec, read_blocks_max> pieces{{{room.data(), room.size()}}};
  std::size_t piece_count = 1;
  std::size_t most = room.size();
  for (; piece_count < pieces.size() && most < bytes_max; ++piece_count) {
    buffer* const fresh = shared_.memory.take(arena::block_bytes_max);
    if (fresh == nullptr) break;
    blocks[piece_count] = slice(*fresh, fresh->bytes, fresh->capacity);
    pieces[piece_count] = {fresh->bytes, std::min<std::size_t>(fresh->capacity, bytes_max - most)};
    most += pieces[piece_count].iov_len;
  }
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = piece_count;
  const ssize_t count = recvmsg(descriptor_, &message, MSG_DONTWAIT);
  if (count <= 0) {
    on_nothing_received(count == 0 ? 0 : errno, now);
    return 0;
  }
  const auto size = static_cast<std::size_t>(count);
  if (size < most) ready_.on_short_read();
  list_hook<aside_tag>::unlink();
  shared_.counts.receives.add();
  shared_.counts.received_bytes.add(size);
  for (std::size_t i = 0, left = size; left > 0; ++i) {
    if (i > 0) shared_.block.continue_in(std::move(blocks[i]));
    const std::size_t part = std::min(left, pieces[i].iov_len);
    unread_.add(shared_.block.take(static_cast<std::uint32_t>(part)));
    left -= part;
  }
  return size;
}

[[gnu::noinline]] void connection::on_nothing_received(int error, instant now) {
  if (error == EINTR) return;
  ready_.on_read_failed();
  if (failure_ || error == EAGAIN) return;
  if (error != 0)
    failure_ = to_end_reason(error);
  else if (!std::exchange(peer_ended_, true))
    user().on_end_of_stream(now);
}

stream::pending_input connection::pending() const noexcept {
  if (phase_ != phase::open) return {};
  std::size_t bytes = 0;
  if (rings_) {
    bytes = rings_->unread_bytes();
  } else if (int queued = 0; !peer_ended_ && ioctl(descriptor_, FIONREAD, &queued) == 0) {
    bytes = static_cast<std::size_t>(queued);
    bytes -= std::min(bytes, unread_.peeked_bytes());
  }
  if (!is_offering_ && (paused_ || offer_due_)) bytes += unread_.size();
  return {bytes, ready_.has_end() || is_peer_gone()};
}

void connection::offer(std::size_t new_bytes, instant now) {
  offer_due_ = false;
  is_offering_ = true;
  meter_.measure(shared_.tasks, new_bytes, [&] {
    if (!unread_.empty()) user().on_bytes(unread_.bytes(), now);
    return !paused_;
  });
  is_offering_ = false;
  if (unread_.is_peeked()) take_peeked();
  if (phase_ == phase::open) unread_.settle(shared_);
}

bool connection::offer_lone(byte_view bytes, instant now) {
  bool is_taken = false;
  meter_.measure(shared_.tasks, bytes.size(), [&] {
    is_taken = user().on_lone_input(bytes, now);
    return !paused_;
  });
  return is_taken;
}

[[gnu::noinline]] void connection::take_peeked() {
  const bool leaves_rest = paused_ && !unread_.empty();
  if (leaves_rest) ready_.on_bytes_left();
  std::size_t left = unread_.end_peek(leaves_rest);
  shared_.counts.received_bytes.add(left);
  std::array<std::uint8_t, peek_bytes_max> scrap;  // with MSG_TRUNC, TCP copies nothing
  while (left > 0 && descriptor_ >= 0) {
    const ssize_t count = recv(descriptor_, scrap.data(), left, MSG_DONTWAIT | MSG_TRUNC);
    if (count > 0)
      left -= static_cast<std::size_t>(count);
    else if (count == 0 || errno != EINTR)
      break;
  }
}

bool connection::join_batch() noexcept {
  if (!in_batch_) leave_batch();
  const stream::send_queue& out = output();
  if (rings_ || unsent_max_ != 0 || failure_ || !ready_.is_writable() || out.empty() ||
      out.size() > batched_bytes_max || out.pieces() > batched_pieces_max)
    return false;
  if (!in_batch_ && !shared_.batch.admit(*this)) return false;
  in_batch_ = true;
  batched_bytes_ = static_cast<std::uint16_t>(out.size());
  send_due_ = false;
  mark_due();
  return true;
}

void connection::leave_batch() noexcept {
  if (in_batch_) shared_.batch.submit();
  if (batched_bytes_ == 0) return;
  output().acknowledge(output().begin_position() + batched_bytes_);
  batched_bytes_ = 0;
}

void connection::describe_batched_send(send_request& request) noexcept {
  request.descriptor = descriptor_;
  request.piece_count = gather_pieces(output(), batched_bytes_, request.pieces);
}

void connection::on_batched_send(ssize_t result, instant now) {
  const std::size_t wanted = batched_bytes_;
  in_batch_ = false;
  batched_bytes_ = 0;
  shared_.pace.on_activity(now);
  if (result < 0) {
    on_send_error(static_cast<int>(-result), now);
    if (!failure_) return;
    send_due_ = true;  // send() drops the output
    mark_due();
    return;
  }
  batched_bytes_ = static_cast<std::uint16_t>(result);
  on_sent(batched_bytes_);
  // A stream socket that takes only a part is full, and epoll reports when it has room again.
  if (batched_bytes_ < wanted) on_send_error(EAGAIN, now);
}

[[gnu::noinline, gnu::flatten]] void connection::send(instant now) {
  if (!rings_ && ready_.is_writable() && !output().empty()) shared_.batch.submit();
  leave_batch();
  send_due_ = false;
  if (failure_ && !output().empty()) drop_output();
  std::size_t sent = 0;
  while (ready_.is_writable() && !output().empty()) {
    if (sent >= send_bytes_per_turn) {
      send_due_ = true;
      break;
    }
    const std::size_t count = send_some(now);
    if (count == 0) break;
    sent += count;
  }
  if (sent > 0) on_sent(sent);
}

[[gnu::flatten]] char* connection::direct_room(std::size_t size) noexcept {
  WIREBIRD_ASSERT(output().empty());
  if (!rings_ || phase_ != phase::open || failure_ || unsent_max_ != 0) return nullptr;
  return rings_->room(size);
}

[[gnu::flatten]] void connection::send_direct(std::size_t size) noexcept {
  rings_->publish(size);
  shared_.counts.sent_bytes.add(size);
  meter_.on_output();
}

void connection::on_sent(std::size_t bytes) noexcept {
  shared_.counts.sent_bytes.add(bytes);
  meter_.on_output();
  progress_due_ = true;
  mark_due();
}

[[gnu::noinline]] ssize_t connection::write_to_socket(instant now) noexcept {
  std::array<iovec, send_runs_max> pieces;
  // The kernel checks its limit only when it begins a packet, which can grow to 64 KiB. MSG_EOR
  // ends the packet, so one half of `unsent_max_` is the limit and the other is the last packet.
  const bool is_limited = unsent_max_ != 0;
  const std::size_t count =
      gather_pieces(output(), is_limited ? unsent_max_ - unsent_max_ / 2 : SIZE_MAX, pieces);
  const ssize_t sent =
      send_pieces(descriptor_, std::span(pieces).first(count), is_limited ? MSG_EOR : 0);
  if (sent > 0) shared_.counts.sends.add();
  shared_.pace.on_activity(now);
  return sent;
}

std::size_t connection::send_some(instant now) {
  const ssize_t sent = rings_ ? rings_->write(output(), unsent_max_, now) : write_to_socket(now);
  if (sent <= 0) {
    on_send_error(rings_ ? errno : static_cast<int>(-sent), now);
    if (failure_) drop_output();
    return 0;
  }
  output().acknowledge(output().begin_position() + static_cast<std::uint64_t>(sent));
  return static_cast<std::size_t>(sent);
}

[[gnu::noinline]] void connection::on_send_error(int error, instant now) {
  switch (error) {
    case EAGAIN:  // EPOLLOUT will tell
      shared_.counts.sends_blocked.add();
      ready_.on_send_blocked();
      return;
    case ENOBUFS:  // no event tells when the kernel has memory again
    case ENOMEM:
      shared_.counts.sends_blocked.add();
      send_due_ = true;
      wait_for_memory(now);
      return;
    case EINTR:
      send_due_ = true;
      mark_due();
      return;
    default: break;
  }
  if (phase_ != phase::open) {
    lose(to_end_reason(error));
    return;
  }
  // Writing is over, reading is not: a client that publishes and leaves without reading its last
  // replies resets the connection, and what it published comes first. The end of file or the error
  // behind that ends the connection.
  failure_ = to_end_reason(error);
  ready_.on_send_failed();
}

[[gnu::noinline]] void connection::drop_output() noexcept {
  output().clear();
  progress_due_ = true;
  mark_due();
}

void connection::finish_close(instant now) {
  if (failure_) {
    lose(*failure_);
    return;
  }
  if (peer_ended_ || shutdown(descriptor_, SHUT_WR) != 0)
    close_socket();
  else
    shared_.timers.arm(deadline_, now + linger_time_max);
  end(reason_);
}

void connection::discard() {
  std::array<std::uint8_t, 16 * 1024> scrap;  // with MSG_TRUNC, TCP copies nothing
  std::size_t turn_bytes = 0;
  while (ready_.is_readable() && discarded_ < linger_bytes_max &&
         turn_bytes < discard_bytes_per_turn) {
    const ssize_t count = read_some(scrap, MSG_TRUNC);
    if (count > 0) {
      const auto size = static_cast<std::size_t>(count);
      if (size < scrap.size()) ready_.on_short_read();
      turn_bytes += size;
      continue;
    }
    const int error = count == 0 ? 0 : errno;
    if (error == EINTR) continue;
    ready_.on_read_failed();
    if (error == 0) peer_ended_ = true;
    if (error == EAGAIN) break;
    if (phase_ != phase::closing)
      close_socket();
    else if (error != 0)
      lose(to_end_reason(error));
    break;
  }
  discarded_ += turn_bytes;
  shared_.counts.discarded_bytes.add(turn_bytes);
  if (ready_.is_readable() && discarded_ < linger_bytes_max) mark_due();
}

}  // namespace wirebird::sockets
