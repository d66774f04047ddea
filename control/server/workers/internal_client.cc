#include "control/server/workers/internal_client.hh"

#include "dataplane/worker/worker.hh"
#include "protocol/limits.hh"
#include "protocol/writer.hh"

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr duration internal_reconnect_pause = std::chrono::milliseconds(50);
constexpr std::size_t internal_read_bytes = 64 * 1024;
constexpr std::size_t internal_message_bytes_max = 2 * 1024 * 1024;

}  // namespace

internal_client::internal_client(event_loop& loop, worker::worker& first, std::string account,
                                 receiver on_message)
    : loop_(loop),
      worker_(first),
      account_(std::move(account)),
      on_message_(std::move(on_message)),
      input_(internal_read_bytes) {}

void internal_client::subscribe(std::string_view subject, std::string_view queue) {
  protocol::append_subscribe(subscriptions_, subject, queue, ++sids_);
  if (socket_) protocol::append_subscribe(output_, subject, queue, sids_);
}

bool internal_client::publish(const protocol::message_view& message) {
  const std::size_t bytes = message.headers.size() + message.body.size();
  const std::size_t bytes_max =
      broker::storable_payload(protocol::route_limits.max_payload, worker_.memory.limit_bytes());
  if (bytes > bytes_max || queued_bytes() > queued_bytes_max) return false;
  protocol::append_publish(output_, message);
  return true;
}

void internal_client::connect() {
  retry_at_ = event_loop::now() + internal_reconnect_pause;
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
  if (!worker_.http->offer_internal(ends[1], account_)) {
    for (const int each : ends) close(each);
    return;
  }
  socket_.reset(ends[0]);
  reader_.emplace().limit_messages_to(internal_message_bytes_max);
  output_.insert(0, subscriptions_);
  worker_.wake();
}

/// The output may begin in the middle of a message, so it is dropped.
void internal_client::disconnect() {
  watch_.set(-1);
  socket_.reset();
  output_.clear();
  written_ = 0;
}

void internal_client::notify() {
  worker_.sockets->pace().request_poll();
}

void internal_client::receive() {
  const ssize_t size = recv(socket_.get(), input_.data(), input_.size(), 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (size <= 0) return disconnect();
  notify();
  std::string_view input(input_.data(), static_cast<std::size_t>(size));
  for (;;) {
    switch (reader_->next(input)) {
      case protocol::event::need_more: return;
      case protocol::event::error: return disconnect();
      case protocol::event::message: on_message_(reader_->message()); break;
      case protocol::event::ping: output_ += protocol::pong_line; break;
      default: break;
    }
  }
}

void internal_client::write() {
  const ssize_t size = send(socket_.get(), output_.data() + written_, queued_bytes(), MSG_NOSIGNAL);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (size < 0) return disconnect();
  notify();
  written_ += static_cast<std::size_t>(size);
  if (written_ >= output_.size() / 2) output_.erase(0, std::exchange(written_, 0));
}

void internal_client::flush() {
  if (!socket_ && event_loop::now() >= retry_at_) connect();
  if (socket_ && queued_bytes() > 0) write();
  if (!socket_) return loop_.wake_at(retry_at_);
  watch_.set(socket_.get(), watch_.readable | (queued_bytes() > 0 ? watch_.writable : 0U));
}

}  // namespace wirebird::agent
