#include "client/nic/tcp_channel.hh"

#include "client/failure.hh"

namespace wirebird::client {

tcp_channel::tcp_channel(std::shared_ptr<port_stack> stack, const endpoint& server)
    : stack_(std::move(stack)), server_(server), link_(stack_->dial(server, *this)) {}

tcp_channel::~tcp_channel() {
  stack_->forget_holder(*this);
  if (link_ != nullptr) stack_->abort(*link_);
}

bool tcp_channel::open() {
  if (!is_established_ && link_ == nullptr) on_open_timeout();
  return is_established_;
}

void tcp_channel::on_open_timeout() {
  throw failure(cause::unreachable, "no server at " + to_string(server_));
}

bool tcp_channel::advance(clock::time_point now) {
  stack_->advance(now);
  return has_input();
}

void tcp_channel::on_bytes(slice_queue& unread, instant) {
  stack_->note_holder(*this);
  while (!unread.empty() && unread_bytes_ < bytes_max) {
    const auto size = unread.front().size();
    arrived_.push_back(unread.front());
    unread_bytes_ += size;
    unread.consume(size);
  }
  has_left_input_ = !unread.empty();
}

void tcp_channel::release_frames() {
  for (; !arrived_.empty(); arrived_.pop_front()) input_.append(as_text(arrived_.front().bytes()));
}

void tcp_channel::on_ended(stream::end_reason, instant) {
  has_ended_ = true;
  stack_->forget(*std::exchange(link_, nullptr));
}

ssize_t tcp_channel::read(std::span<char> into) {
  if (unread_bytes_ == 0)
    return has_ended_ && (!has_left_input_ || link_ == nullptr) ? 0 : fail_with(EAGAIN);
  std::size_t count = input_.view().copy(into.data(), into.size());
  input_.consume(count);
  while (count < into.size() && !arrived_.empty()) {
    slice& first = arrived_.front();
    const std::size_t copied = as_text(first.bytes()).copy(&into[count], into.size() - count);
    count += copied;
    if (copied == first.size())
      arrived_.pop_front();
    else
      first.remove_prefix(static_cast<std::uint32_t>(copied));
  }
  unread_bytes_ -= count;
  if (unread_bytes_ == 0 && has_left_input_ && link_ != nullptr) link_->resume_reading();
  return static_cast<ssize_t>(count);
}

ssize_t tcp_channel::write(std::string_view bytes) {
  if (link_ == nullptr) return fail_with(EPIPE);
  bytes = bytes.substr(0, bytes_max - std::min(link_->output().size(), bytes_max));
  if (bytes.empty() || !link_->output().append_copy(as_bytes(bytes))) return fail_with(EAGAIN);
  stack_->touch(*link_);
  return static_cast<ssize_t>(bytes.size());
}

}  // namespace wirebird::client
