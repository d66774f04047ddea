#include "client/channel/shm_channel.hh"

#include "client/failure.hh"

#include <array>
#include <utility>

namespace wirebird::client {

namespace {

/// A client that polls notices the end of the server within this time.
constexpr std::chrono::milliseconds socket_check_interval{50};
constexpr std::size_t greeting_bytes_max = 256 * 1024;

}  // namespace

bool shm_channel::open() {
  if (!socket_.open()) return false;
  // A new socket has space. If the server has closed it, reading finds the reason.
  if (!std::exchange(has_requested_, true))
    static_cast<void>(socket_.write(protocol::shm::request_line));
  while (!has_ended_) {
    if (const std::size_t grant = greeting_.find(protocol::shm::grant_line);
        grant != greeting_.npos) {
      greeting_.resize(grant);
      map_rings();
      break;
    }
    if (greeting_.size() > greeting_bytes_max)
      throw failure(cause::protocol, "the server does not speak NATS");
    if (!receive_greeting()) return false;
  }
  return true;
}

void shm_channel::on_open_timeout() {
  if (!has_requested_) socket_.on_open_timeout();
  throw failure(cause::timeout, "the server does not answer the request for shared memory");
}

bool shm_channel::receive_greeting() {
  std::array<char, 4096> text{};
  iovec piece{text.data(), text.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> rights{};
  msghdr received{};
  received.msg_iov = &piece;
  received.msg_iovlen = 1;
  received.msg_control = rights.data();
  received.msg_controllen = CMSG_LEN(sizeof(int));  // the kernel closes further descriptors
  const ssize_t count = recvmsg(socket_.descriptor(), &received, MSG_CMSG_CLOEXEC);
  if (count < 0 && errno == EAGAIN) return false;
  has_ended_ = count <= 0;
  if (has_ended_) return true;
  greeting_.append(text.data(), static_cast<std::size_t>(count));
  if (cmsghdr* const head = CMSG_FIRSTHDR(&received);
      head != nullptr && head->cmsg_type == SCM_RIGHTS) {
    int number = -1;
    std::memcpy(&number, CMSG_DATA(head), sizeof number);
    granted_.reset(number);
  }
  return true;
}

void shm_channel::map_rings() {
  const owned_descriptor granted = std::move(granted_);
  if (const int error = memory_.map(granted.get(), MAP_POPULATE); error != 0) {
    const std::string why =
        granted ? std::strerror(error) : "no descriptor arrived; too many files may be open";
    throw failure(cause::unreachable, "cannot map the shared memory: " + why, why);
  }
  output_ = protocol::shm::producer(memory_.to_server());
  input_ = protocol::shm::consumer(memory_.to_client());
  ring_bytes_ = memory_.to_client().size;
}

ssize_t shm_channel::write(std::string_view bytes) {
  if (has_ended_) return fail_with(EPIPE);
  const auto space = output_.writable(bytes.size());
  if (space.empty()) return fail_with(EAGAIN);
  const std::size_t count = bytes.copy(reinterpret_cast<char*>(space.data()), space.size());
  commit(count);
  flush();
  return static_cast<ssize_t>(count);
}

ssize_t shm_channel::read(std::span<char> into) {
  std::size_t count = greeting_.copy(into.data(), into.size());
  greeting_.erase(0, count);
  if (count == 0 && ring_bytes_ > 0) {
    count = peek().copy(into.data(), into.size());
    consume(count);
  }
  if (count > 0) return static_cast<ssize_t>(count);
  if (input_.is_corrupt() || output_.is_corrupt()) return fail_with(EPROTO);
  return has_ended_ ? 0 : fail_with(EAGAIN);
}

[[gnu::noinline]] void shm_channel::check_end(clock::time_point now) noexcept {
  if (ring_bytes_ == 0) return;
  next_socket_check_ = now + socket_check_interval;
  pollfd end{socket_.descriptor(), POLLRDHUP, 0};
  if (::poll(&end, 1, 0) > 0) has_ended_ = true;
}

[[gnu::noinline]] void shm_channel::release() noexcept {
  unreleased_ = 0;
  if (input_.release()) wake_server();
}

void shm_channel::wake_server() noexcept {
  if (!protocol::shm::wake_peer(socket_.descriptor())) has_ended_ = true;
}

bool shm_channel::advance(clock::time_point now) {
  if (ring_bytes_ == 0 || rests(now)) return false;
  if (std::exchange(has_waited_, false)) {
    input_.cancel_wait();
    output_.cancel_wait();
  }
  next_socket_check_ = now + socket_check_interval;
  std::array<char, 256> wake_ups{};
  const ssize_t count = socket_.read(wake_ups);
  if (count == 0 || (count < 0 && errno != EAGAIN) || input_.is_corrupt() || output_.is_corrupt())
    has_ended_ = true;
  return has_ended_;
}

std::optional<pollfd> shm_channel::prepare_wait(bool has_output) {
  if (ring_bytes_ > 0) {
    has_waited_ = true;
    if (!can_peek(1) || !input_.prepare_wait() ||
        (has_output && (has_space() || !output_.prepare_wait())))
      return std::nullopt;
  }
  return socket_.prepare_wait(false);
}

}  // namespace wirebird::client
