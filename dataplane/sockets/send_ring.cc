#include "dataplane/sockets/send_ring.hh"

#include "dataplane/base/check.hh"

#include <cerrno>

#include <liburing.h>
#include <sys/socket.h>

namespace wirebird::sockets {

namespace {

/// With MSG_DONTWAIT, io_uring reports a full socket instead of waiting for room.
constexpr int send_flags = MSG_NOSIGNAL | MSG_DONTWAIT;

msghdr message_of(std::span<iovec> pieces) noexcept {
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return message;
}

std::span<iovec> pieces_of(send_request& request) noexcept {
  return std::span(request.pieces).first(request.piece_count);
}

/// liburing 2.3 does not export its wrappers for restrictions, so io_uring_register() is used.
bool register_with(const io_uring& ring, unsigned operation,
                   std::span<const io_uring_restriction> rules = {}) noexcept {
  return io_uring_register(static_cast<unsigned>(ring.ring_fd), operation, rules.data(),
                           static_cast<unsigned>(rules.size())) == 0;
}

bool restrict_to_sends(const io_uring& ring) noexcept {
  std::array<io_uring_restriction, 3> allowed{};
  allowed[0].opcode = allowed[1].opcode = IORING_RESTRICTION_SQE_OP;
  allowed[0].sqe_op = IORING_OP_SEND;
  allowed[1].sqe_op = IORING_OP_SENDMSG;
  // Newer kernels restrict io_uring_register() only if some rule is about that call.
  allowed[2].opcode = IORING_RESTRICTION_REGISTER_OP;
  allowed[2].register_op = IORING_REGISTER_ENABLE_RINGS;
  return register_with(ring, IORING_REGISTER_RESTRICTIONS, allowed);
}

}  // namespace

ssize_t send_pieces(int descriptor, std::span<iovec> pieces, int more_flags) noexcept {
  ssize_t sent = 0;
  if (pieces.size() == 1) {
    sent = ::send(descriptor, pieces[0].iov_base, pieces[0].iov_len, send_flags | more_flags);
  } else {
    const msghdr message = message_of(pieces);
    sent = sendmsg(descriptor, &message, send_flags | more_flags);
  }
  return sent < 0 ? -errno : sent;
}

void send_ring::closer::operator()(io_uring* ring) const noexcept {
  io_uring_queue_exit(ring);
  delete ring;
}

void send_ring::open() {
  constexpr unsigned flags = IORING_SETUP_R_DISABLED | IORING_SETUP_SUBMIT_ALL |
                             IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
  auto fresh = std::make_unique<io_uring>();
  if (io_uring_queue_init(batched_sends_max, fresh.get(), flags) != 0) return;
  ring_.reset(fresh.release());
  if (!restrict_to_sends(*ring_)) close();
}

bool send_ring::enable() noexcept {
  if (!ring_) return false;
  send_request trial{.descriptor = -1, .piece_count = 1};
  is_enabled_ = register_with(*ring_, IORING_REGISTER_ENABLE_RINGS) && submit({&trial, 1}) == 1 &&
                trial.result == -EBADF;
  if (!is_enabled_) close();
  return is_enabled_;
}

void send_ring::close() noexcept {
  ring_.reset();
  is_enabled_ = false;
}

std::size_t send_ring::send(std::span<send_request> requests) noexcept {
  WIREBIRD_ASSERT(requests.size() <= batched_sends_max);
  const std::size_t submitted = is_enabled_ && requests.size() > 1 ? submit(requests) : 0;
  for (send_request& each : requests.subspan(submitted))
    each.result = send_pieces(each.descriptor, pieces_of(each));
  return submitted;
}

std::size_t send_ring::submit(std::span<send_request> requests) noexcept {
  std::array<msghdr, batched_sends_max> messages;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    send_request& request = requests[i];
    io_uring_sqe* const entry = io_uring_get_sqe(ring_.get());
    if (request.piece_count == 1) {
      const iovec& only = request.pieces[0];
      io_uring_prep_send(entry, request.descriptor, only.iov_base, only.iov_len, send_flags);
    } else {
      messages[i] = message_of(pieces_of(request));
      io_uring_prep_sendmsg(entry, request.descriptor, &messages[i], send_flags);
    }
    io_uring_sqe_set_data64(entry, i);
    // Without a completion, the number of sent bytes is unknown, so the connection has to end.
    request.result = -EIO;
  }
  const int taken = io_uring_submit(ring_.get());
  const std::size_t submitted = taken < 0 ? 0 : static_cast<std::size_t>(taken);
  // An entry that stays in the ring would refer to released memory at the next submission.
  if (!collect(requests.first(submitted)) || submitted < requests.size()) close();
  return submitted;
}

bool send_ring::collect(std::span<send_request> requests) noexcept {
  for (std::size_t left = requests.size(); left > 0;) {
    io_uring_cqe* done = nullptr;
    // This makes a system call only if the kernel has deferred the report of an error.
    const int error = io_uring_wait_cqe(ring_.get(), &done);
    if (error == -EINTR) continue;
    if (error != 0) return false;
    requests[io_uring_cqe_get_data64(done)].result = done->res;
    io_uring_cqe_seen(ring_.get(), done);
    --left;
  }
  return true;
}

}  // namespace wirebird::sockets
