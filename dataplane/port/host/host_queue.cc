#include "dataplane/port/host/host_queue.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <unistd.h>

namespace wirebird::port {

namespace {

/// To ask the kernel for a frame is a system call, so a busy worker does it every so many polls.
constexpr unsigned polls_per_question = 8;
/// The kernel's frames do not wake the worker that sends them.
constexpr duration kernel_frame_delay_max = std::chrono::milliseconds(10);

}  // namespace

std::size_t host_queue::receive(std::span<frame> into) noexcept {
  const std::size_t received = real_.receive(into);
  std::size_t kept = 0;
  for (frame& one : into.first(received)) {
    const frame_taker taker = sorter_.taker_of(one.bytes());
    if (taker != frame_taker::us) pass_to_kernel(one);
    frame mine = std::move(one);
    if (taker != frame_taker::kernel) into[kept++] = std::move(mine);
  }
  moved_ = kept < received;
  if (sends_for_kernel_ && ++polls_ >= polls_per_question) send_for_kernel();
  return kept;
}

/// A frame that its queue has no room for is lost, as at any interface.
void host_queue::pass_to_kernel(const frame& one) noexcept {
  static_cast<void>(!write(host_, one.bytes().data(), one.size()));
}

void host_queue::send_for_kernel() noexcept {
  std::array<frame, burst_frames> burst;
  std::size_t count = 0;
  while (count < burst.size()) {
    frame one = frames().take();
    if (!one) break;
    const mutable_bytes room = one.append(one.tailroom());
    const ssize_t size = read(host_, room.data(), room.size());
    if (size <= 0) break;
    one.truncate(static_cast<std::uint32_t>(size));
    burst[count++] = std::move(one);
  }
  // While there are more, the next poll asks again.
  polls_ = count == burst.size() ? polls_per_question : 0;
  moved_ = moved_ || count > 0;
  static_cast<void>(real_.send(std::span(burst).first(count)));
}

void host_queue::wait(duration longest) noexcept {
  real_.wait(sends_for_kernel_ ? std::min(longest, kernel_frame_delay_max) : longest);
  polls_ = polls_per_question;
}

}  // namespace wirebird::port
