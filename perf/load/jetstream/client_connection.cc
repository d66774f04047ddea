#include "perf/load/jetstream/client_connection.hh"

#include "perf/load/jetstream/errors.hh"
#include "perf/load/messages/frame.hh"
#include "perf/load/wire/client_set.hh"
#include "protocol/headers.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace wirebird::load {

namespace {

/// An INFO with the URLs of a large cluster is the longest line.
constexpr std::size_t operation_line_bytes_max = 64 * 1024;
/// The wire does not report free space, so a blocked connection tries again after this time.
constexpr nanoseconds blocked_retry_interval = 200'000;

}  // namespace

void connection_poller::poll(nanoseconds timeout, const std::function<void()>& after_read) {
  check_interruption();
  for (const std::size_t index : std::exchange(blocked_, {})) {
    if (members_[index] == nullptr) continue;
    members_[index]->is_blocked_ = false;
    members_[index]->flush();
    timeout = std::min(timeout, blocked_retry_interval);
  }
  for (const epoll_event& event : the_wire().wait(timeout)) {
    client_connection& from = *members_[event.data.u64];
    from.read();
    if (after_read) after_read();
    from.flush();
  }
}

void connection_poller::check_interruption() const {
  if (control_ != nullptr && !defers_interruption && control_->is_interrupted())
    throw run_fault("the run was interrupted");
}

client_connection::client_connection(connection_poller& poller, const options& settings,
                                     const server_address& server)
    : poller_(poller),
      link_(server.host, server.port),
      inbox_((settings.inbox_prefix.empty() ? "_INBOX" : settings.inbox_prefix) + "." +
             client::new_id() + ".") {
  poller.check_interruption();
  link_.set_up("SUB " + inbox_ + "* 1\r\n", settings.login, true, true);
  info_ = the_wire().latest_info();
  index_ = poller.members_.size();
  the_wire().add(link_.number(), EPOLLIN, index_);
  poller.members_.push_back(this);
}

std::string& client_connection::begin_request(std::string_view subject, std::string_view token,
                                              std::size_t size, std::string_view headers) {
  output_.append(headers.empty() ? "PUB " : "HPUB ").append(subject).append(" ");
  output_.append(inbox_).append(token).append(" ");
  if (!headers.empty()) output_.append(std::to_string(headers.size())).append(" ");
  return output_.append(std::to_string(headers.size() + size)).append("\r\n").append(headers);
}

void client_connection::flush() {
  if (is_blocked_) return;
  while (queued_bytes() > 0) {
    // After an error, reading reports the server's last words or the end of the connection.
    const ssize_t count = the_wire().send(link_.number(), std::string_view(output_).substr(sent_));
    if (count <= 0) break;
    sent_ += static_cast<std::size_t>(count);
  }
  if (sent_ >= queued_bytes()) output_.erase(0, std::exchange(sent_, 0));
  is_blocked_ = queued_bytes() > 0;
  if (is_blocked_) poller_.blocked_.push_back(index_);
}

std::optional<std::string_view> client_connection::token_of(std::string_view subject) const {
  if (!subject.starts_with(inbox_)) return std::nullopt;
  return subject.substr(inbox_.size());
}

void client_connection::read() {
  const ssize_t count = the_wire().receive(link_.number(), poller_.scratch_);
  if (count == 0) throw run_fault("the server closed a connection");
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count < 0) throw run_fault(std::string("a connection has failed: ") + std::strerror(errno));
  std::string_view input(poller_.scratch_.data(), static_cast<std::size_t>(count));
  const bool is_continued = !input_.empty();
  if (is_continued) input = input_.append(input);
  while (const std::size_t taken = take_operation(input)) input.remove_prefix(taken);
  if (is_continued)
    input_.erase(0, input_.size() - input.size());
  else
    input_ = input;
  if (!refusal_.empty())
    throw permission_error("a permission is missing: the server says " +
                           std::exchange(refusal_, {}));
}

std::size_t client_connection::take_operation(std::string_view input) {
  const std::size_t end = input.substr(0, operation_line_bytes_max).find("\r\n");
  if (end == input.npos) {
    if (input.size() >= operation_line_bytes_max)
      throw run_fault("an endless line: " + excerpt_of(input));
    return 0;
  }
  const std::string_view line = input.substr(0, end);
  if (line.starts_with("MSG ") || line.starts_with("HMSG ")) return take_message(line, input);
  if (line == "PING") {
    // A server that sends PINGs and reads nothing must not make the output grow.
    if (!is_blocked_ || !output_.ends_with("PONG\r\n")) output_ += "PONG\r\n";
  } else if (line.starts_with("-ERR 'Permissions Violation")) {
    refusal_ = excerpt_of(line, 200);
  } else if (line != "PONG" && line != "+OK" && !line.starts_with("INFO ")) {
    throw run_fault((line.starts_with("-ERR") ? "the server says " : "not NATS: ") +
                    excerpt_of(line));
  }
  return end + 2;
}

std::size_t client_connection::take_message(std::string_view line, std::string_view input) {
  const auto frame = frame_at(input);
  if (!frame) throw run_fault(std::string(frame.error()) + ": " + excerpt_of(line));
  if (frame->size > 0 && on_message) {
    const protocol::headers block(frame->headers);
    on_message({frame->subject, frame->reply, block.status(), block.description(), frame->payload,
                frame->headers});
  }
  return frame->size;
}

}  // namespace wirebird::load
