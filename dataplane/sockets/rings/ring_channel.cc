#include "dataplane/sockets/rings/ring_channel.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/sockets/connection.hh"
#include "dataplane/sockets/listening/descriptor_message.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/epoll.h>

namespace wirebird::sockets {

namespace {

/// Output is published in parts, so that the client reads one while the next is copied.
constexpr std::size_t ring_write_bytes_max = 32 * 1024;

ssize_t fail_with(int error) noexcept {
  errno = error;
  return -1;
}

}  // namespace

result<std::unique_ptr<ring_channel>> ring_channel::open(std::string_view request,
                                                         connection& owner, transport_state& shared,
                                                         int socket) {
  namespace shm = protocol::shm;
  if (shared.ring_memory == nullptr) return std::unexpected("Shared Memory Is Disabled");
  if (request != shm::request_line) return std::unexpected("Unsupported Shared Memory Version");
  if (!shared.ring_memory->take()) return std::unexpected("Shared Memory Budget Exceeded");
  auto mapping = std::make_unique<ring_channel>(owner, shared, socket);
  const owned_descriptor memory(shm::create_memory(shared.ring_memory->ring_bytes()));
  if (!memory || mapping->memory_.map(memory.get()) != 0 || !owner.output().empty() ||
      !send_descriptors(socket, shm::grant_line, std::array{memory.get()}))
    return std::unexpected("No Memory Or File Descriptor For Shared Memory");
  mapping->in_ = shm::consumer(mapping->memory_.to_server());
  mapping->out_ = shm::producer(mapping->memory_.to_client());
  mapping->keep_polling(shared.tasks.now());
  return mapping;
}

ring_channel::~ring_channel() {
  shared_.rings.remove(*this);
  if (is_corrupt()) shared_.counts.shm_corrupt.add();
  shared_.ring_memory->give_back();
}

void ring_channel::keep_polling(instant now) noexcept {
  used_at_ = now;
  shared_.rings.add(*this);
}

[[gnu::noinline]] void ring_channel::wake_client() noexcept {
  shared_.counts.shm_wakeups_sent.add();
  owes_wake_up_ = !protocol::shm::wake_peer(socket_);
  if (owes_wake_up_) shared_.rings.add(*this);
}

ssize_t ring_channel::read(mutable_bytes into) noexcept {
  if (has_read_the_end_) return 0;
  const byte_view bytes = in_.readable();
  if (is_corrupt()) return fail_with(ECONNRESET);
  awaits_bytes_ = bytes.size() < into.size() && !socket_has_end_;
  keep_polling(shared_.tasks.now());
  if (bytes.empty()) {
    has_read_the_end_ = socket_has_end_;
    return has_read_the_end_ ? 0 : fail_with(EAGAIN);
  }
  const std::size_t count = std::min(bytes.size(), into.size());
  std::memcpy(into.data(), bytes.data(), count);
  in_.consume(count);
  if (in_.release()) wake_client();
  return static_cast<ssize_t>(count);
}

std::size_t ring_channel::begin_lone_read(mutable_bytes into) noexcept {
  WIREBIRD_ASSERT(!socket_has_end_);
  const byte_view bytes = in_.readable();
  if (bytes.size() > into.size() || is_corrupt()) return 0;
  std::size_t count = bytes.size();
  asm("" : "+r"(count));  // with a known bound, GCC would use the slow `rep movs`
  std::memcpy(into.data(), bytes.data(), count);
  in_.consume(count);
  return count;
}

void ring_channel::end_lone_read(instant now) noexcept {
  awaits_bytes_ = true;
  keep_polling(now);
  if (in_.release()) wake_client();
}

// A copy of the consumer looks at the ring, so that poll() still reports these bytes as new.
std::size_t ring_channel::unread_bytes() const noexcept {
  return has_read_the_end_ || is_corrupt() ? 0 : protocol::shm::consumer(in_).readable().size();
}

// A client parses in place, and consumes nothing of an operation until all of it is in the ring. So
// the output, which the session keeps short, enters whole once the ring is nearly empty.
mutable_bytes ring_channel::limited_space(const stream::send_queue& output,
                                          std::size_t unsent_max) noexcept {
  const std::size_t ring_bytes = memory_.to_client().size;
  const mutable_bytes space = out_.writable(ring_bytes);
  const std::uint64_t begin = output.begin_position();
  // Output that has passed `admitted_to_` had no limit, and may have stopped within an operation.
  if (admitted_to_ < begin ||
      (admitted_to_ == begin && ring_bytes - space.size() <= unsent_max / 4))
    admitted_to_ = output.end_position();
  return space.first(std::min<std::size_t>(space.size(), admitted_to_ - begin));
}

ssize_t ring_channel::write(stream::send_queue& output, std::size_t unsent_max,
                            instant now) noexcept {
  const std::size_t wanted = std::min<std::size_t>(output.size(), ring_write_bytes_max);
  const mutable_bytes space =
      unsent_max == 0 ? out_.writable(wanted) : limited_space(output, unsent_max);
  if (is_corrupt()) return fail_with(ECONNRESET);
  if (space.empty()) {
    if (is_client_gone_) return fail_with(EPIPE);
    awaits_space_ = true;
    keep_polling(now);
    return fail_with(EAGAIN);
  }
  const std::size_t count = std::min(wanted, space.size());
  output.read(output.begin_position(), space.first(count));
  publish(count);
  return static_cast<ssize_t>(count);
}

char* ring_channel::room(std::size_t size) noexcept {
  const mutable_bytes space = out_.writable(size);
  return space.size() < size || is_corrupt() ? nullptr : reinterpret_cast<char*>(space.data());
}

void ring_channel::publish(std::size_t size) noexcept {
  out_.commit(size);
  if (out_.publish()) wake_client();
  out_.map_ahead();
}

// Every further wake-up is an event of its own, so one read is enough.
std::uint32_t ring_channel::on_socket_events(std::uint32_t events) noexcept {
  std::array<char, 64> wake_ups;
  if (recv(socket_, wake_ups.data(), wake_ups.size(), MSG_DONTWAIT) > 0)
    shared_.counts.shm_wakeups_received.add();
  if ((events & (EPOLLHUP | EPOLLERR)) != 0) is_client_gone_ = true;
  if ((events & EPOLLRDHUP) != 0 || is_client_gone_) socket_has_end_ = true;
  keep_polling(shared_.tasks.now());
  return socket_has_end_ ? std::uint32_t{EPOLLRDHUP | EPOLLOUT} : 0U;
}

void ring_channel::poll() noexcept {
  if (wants_wake_up_) {
    wants_wake_up_ = false;
    in_.cancel_wait();
    out_.cancel_wait();
  }
  if (owes_wake_up_) wake_client();
  if (awaits_bytes_ && in_.has_new_bytes()) {
    awaits_bytes_ = false;
    owner_.on_ready(EPOLLIN);
  }
  if (awaits_space_ && out_.has_new_space()) {
    awaits_space_ = false;
    owner_.on_ready(EPOLLOUT);
  }
}

bool ring_channel::prepare_wait() noexcept {
  wants_wake_up_ = true;
  return !owes_wake_up_ && (!awaits_bytes_ || in_.prepare_wait()) &&
         (!awaits_space_ || out_.prepare_wait());
}

}  // namespace wirebird::sockets
