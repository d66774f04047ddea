#include "client/operation_stream.hh"

#include "client/channel/shm_channel.hh"
#include "client/channel/tls_channel.hh"
#include "client/failure.hh"
#include "client/in_place.hh"
#include "client/put_message.hh"

namespace wirebird::client {

namespace {

constexpr std::size_t read_bytes_min = 64 * 1024;

}  // namespace

void append_message(byte_queue& to, const protocol::message_view& message) {
  char* const begin = to.reserve(encoded_bytes_max(message)).data();
  to.commit(static_cast<std::size_t>(put_message(begin, message) - begin));
}

operation_stream::operation_stream(const server_url& to, const connect_settings& settings) {
  if (to.over == transport::shared_memory) {
    auto rings = std::make_unique<shm_channel>(to);
    rings_ = rings.get();
    channel_ = std::move(rings);
  } else if (to.over == transport::tcp && settings.open_tcp) {
    channel_ = settings.open_tcp(to);
  } else {
    channel_ = std::make_unique<socket_channel>(to);
  }
}

void operation_stream::add_tls(const server_url& to, const connect_settings& settings) {
  parsed_ += std::exchange(unparsed_, {}).size();
  channel_ = start_tls(std::move(channel_), to, settings);
}

void operation_stream::consume_parsed() noexcept {
  if (parsed_ == 0) return;
  if (input_.empty())
    rings_->consume(parsed_);
  else
    input_.consume(parsed_);
  parsed_ = 0;
}

bool operation_stream::read(operation& into) {
  consume_parsed();
  for (;;) {
    while (unparsed_.size() < needed_) {
      if (!fetch()) {
        if (write_error_ != 0) end(write_error_);
        return false;
      }
      has_progress_ = true;
    }
    needed_ = parse_operation(unparsed_, into);
    if (needed_ <= unparsed_.size()) break;
  }
  parsed_ = std::exchange(needed_, 1);
  unparsed_.remove_prefix(parsed_);
  return true;
}

void operation_stream::put_back(std::string_view operations) {
  if (operations.empty()) return;
  consume_parsed();
  byte_queue joined;
  joined.append(operations);
  joined.append(input_.view());
  input_ = std::move(joined);
  unparsed_ = input_.view();
  needed_ = 1;
}

bool operation_stream::fetch() {
  if (rings_ == nullptr || !input_.empty() || !rings_->can_peek(needed_)) return fetch_copy();
  const std::size_t known = unparsed_.size();
  unparsed_ = rings_->peek();
  return unparsed_.size() > known;
}

[[gnu::noinline]] bool operation_stream::fetch_copy() {
  if (deferred_ > 0) send_output();
  std::span<char> space = input_.reserve(read_bytes_min);
  // The copy from a ring stops at the end of a long message, so the next one is read in place.
  if (const std::size_t missing = needed_ - input_.size(); rings_ != nullptr && missing > 1)
    space = space.first(std::min(space.size(), missing));
  const ssize_t count = channel_->read(space);
  if (count == 0 || (count < 0 && errno != EAGAIN)) end(count == 0 ? 0 : errno);
  if (count > 0) input_.commit(static_cast<std::size_t>(count));
  unparsed_ = input_.view();
  return count > 0;
}

[[gnu::noinline]] void operation_stream::end(int error) const {
  throw failure(cause::ended, channel_->explain_end(error), error == 0 ? "" : std::strerror(error));
}

void operation_stream::write(std::string_view operations) {
  output_.append(operations);
}

[[gnu::flatten]] void operation_stream::write(const protocol::message_view& message) {
  if (writes_in_place() && write_in_place(message, true)) return;
  const std::size_t before = output_.size();
  append_message(output_, message);
  unsent_ += output_.size() - before;
  if (unsent_ >= (rings_ != nullptr ? ring_batch_bytes : socket_batch_bytes)) send_output();
}

void operation_stream::send_output() {
  unsent_ = deferred_ = 0;
  if (!output_.empty()) send_buffered();
  channel_->flush();
}

[[gnu::noinline]] void operation_stream::send_buffered() {
  while (!output_.empty() && write_error_ == 0) {
    const ssize_t count = channel_->write(output_.view());
    if (count <= 0) {
      is_blocked_ = count < 0 && errno == EAGAIN;
      if (!is_blocked_) write_error_ = count < 0 && errno != 0 ? errno : EPIPE;
      break;
    }
    output_.consume(static_cast<std::size_t>(count));
    if (std::exchange(is_blocked_, false)) has_progress_ = true;
  }
}

std::optional<pollfd> operation_stream::prepare_wait() {
  const std::size_t buffered = output_.size();
  send();
  // The caller may be waiting for exactly the space that this send() has made.
  if (output_.size() < buffered || write_error_ != 0) return std::nullopt;
  // After an operation, only the next read() shows whether more input is there.
  if (parsed_ > 0 || unparsed_.size() >= needed_) return std::nullopt;
  return channel_->prepare_wait(!output_.empty());
}

std::unique_ptr<channel> operation_stream::detach(std::string& unread) {
  consume_parsed();
  unread = input_.view();
  return std::move(channel_);
}

}  // namespace wirebird::client
