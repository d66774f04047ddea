#include "control/server/control_link/control_connection.hh"

#include "dataplane/sockets/listening/descriptor_message.hh"

#include <array>
#include <cerrno>
#include <utility>
#include <variant>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;

/// Messages read in one call: the main thread has other work.
constexpr int receives_max = 64;
/// Answers that may wait while control does not read: room for the two longest.
constexpr std::size_t unanswered_bytes_max = 2 * plane::answer_bytes_max;
/// Requests that may queue up behind a reload which waits, as for a hung disk.
constexpr std::size_t open_reloads_max = 4096;

}  // namespace

control_connection::control_connection(int descriptor, order_handler handler, std::string state,
                                       instant now)
    : descriptor_(descriptor),
      handler_(std::move(handler)),
      state_(std::move(state)),
      heard_at_(now) {}

bool control_connection::send_hello(std::span<const int> descriptors) {
  return sockets::send_descriptors(descriptor_.get(), plane::encode(plane::hello{.state = state_}),
                                   descriptors);
}

bool control_connection::send_now(std::string_view packet) const {
  // On a closed link, sending counts as done: receive() notices the end.
  return ::send(descriptor_.get(), packet.data(), packet.size(), MSG_NOSIGNAL | MSG_DONTWAIT) >=
             0 ||
         (errno != EAGAIN && errno != ENOBUFS);
}

bool control_connection::flush() {
  while (!unanswered_.empty()) {
    if (!send_now(unanswered_.front())) return false;
    unanswered_bytes_ -= unanswered_.front().size();
    unanswered_.pop_front();
  }
  return true;
}

bool control_connection::tell(std::string_view packet) {
  return flush() && send_now(packet);
}

void control_connection::send(std::string packet) {
  if (tell(packet)) return;
  if (packet.size() > unanswered_bytes_max - unanswered_bytes_) {
    ++unsent_;
    return;
  }
  unanswered_bytes_ += packet.size();
  unanswered_.push_back(std::move(packet));
}

void control_connection::answer(std::uint32_t id, const order_outcome& outcome) {
  const bool is_taken = outcome.error.empty();
  std::string_view rest = is_taken ? outcome.text : outcome.error;
  rest = rest.substr(0, plane::answer_bytes_max);
  do {
    const std::string_view piece = rest.substr(0, plane::answer_piece_bytes);
    rest.remove_prefix(piece.size());
    const std::uint16_t flags = rest.empty() ? 0 : plane::flag_more;
    send(is_taken ? plane::encode(plane::taken{piece}, id, flags)
                  : plane::encode(plane::refused{piece}, id, flags));
  } while (!rest.empty());
}

bool control_connection::receive(instant now) {
  std::array<char, plane::packet_bytes_max> packet;
  for (int i = 0; i < receives_max; ++i) {
    const ssize_t count =
        recv(descriptor_.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_TRUNC);
    if (count == 0) return false;  // no message is empty
    if (count < 0) return errno == EAGAIN || errno == EINTR;
    const auto size = static_cast<std::size_t>(count);
    if (size > packet.size())
      ++rejected_;
    else
      take(std::span(packet).first(size), now);
  }
  return true;
}

void control_connection::take(std::span<const char> packet, instant now) {
  const auto view = plane::message_view::parse(packet);
  const auto said = view ? plane::decode<plane::from_control>(*view) : plane::malformed{};
  if (std::holds_alternative<plane::malformed>(said)) {
    ++rejected_;
    return;
  }
  if (const auto* const what = std::get_if<plane::unknown>(&said)) {
    ++rejected_;
    send(plane::encode(plane::unsupported{what->type}, view->id()));
    return;
  }
  heard_at_ = now;
  ready_ = ready_ || std::holds_alternative<plane::ready>(said);
  serves_requests_ = serves_requests_ || std::holds_alternative<plane::serve_requests>(said);
  has_told_end_ = has_told_end_ || std::holds_alternative<plane::end_is_told>(said);
  if (const auto* const kept = std::get_if<plane::keep_state>(&said)) state_ = kept->state;
  const bool is_reload = std::holds_alternative<plane::reload>(said);
  if (is_reload && open_reloads_.size() == open_reloads_max)
    answer(view->id(), {.error = "too many reload requests are waiting"});
  else if (const auto outcome = handler_(said))
    answer(view->id(), *outcome);
  else if (is_reload)
    open_reloads_.push_back(view->id());
}

}  // namespace wirebird::agent
