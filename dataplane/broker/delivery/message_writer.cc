#include "dataplane/broker/delivery/message_writer.hh"

#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <string>

namespace wirebird::broker {
namespace {

/// An estimate of what a message adds to a backlog besides its headers and payload.
constexpr std::size_t usual_line_bytes = 32;
constexpr std::size_t wide_front_bytes = 32;
/// The moves of a fixed width stay within the input and the output if so many messages follow.
constexpr std::size_t exact_messages = 2;

/// Writes messages with moves of a fixed width, which may reach into the following messages.
/// `BodyBytes` is 0 for a body of any length.
template <std::size_t FrontBytes, std::size_t BodyBytes>
void write_wide(char* at, std::string_view front, const char* body,
                const protocol::batch_item& item, std::size_t count) noexcept {
  std::array<char, FrontBytes> wide_front;
  std::memcpy(wide_front.data(), front.data(), FrontBytes);
  const std::size_t body_bytes = item.body_bytes;
  const std::size_t stride = item.stride;
  const std::size_t size = front.size() + body_bytes;
#pragma GCC unroll 2
  for (; count > 0; --count, at += size, body += stride) {
    std::memcpy(at, wide_front.data(), FrontBytes);
    std::memcpy(at + front.size(), body, BodyBytes == 0 ? body_bytes : BodyBytes);
  }
}

void write_messages(char* at, std::string_view front, const char* body,
                    const protocol::batch_item& item, std::size_t count) noexcept {
  const std::size_t size = front.size() + item.body_bytes;
  std::size_t done = 0;
  if (count > exact_messages && front.size() <= 2 * wide_front_bytes && item.body_bytes >= 8) {
    done = count - exact_messages;
    if (front.size() > wide_front_bytes && item.body_bytes <= 32)
      write_wide<2 * wide_front_bytes, 32>(at, front, body, item, done);
    else if (front.size() > wide_front_bytes)
      write_wide<2 * wide_front_bytes, 0>(at, front, body, item, done);
    else if (item.body_bytes <= 32)
      write_wide<wide_front_bytes, 32>(at, front, body, item, done);
    else
      write_wide<wide_front_bytes, 0>(at, front, body, item, done);
  }
  for (; done < count; ++done)
    protocol::copy_short(protocol::put(at + done * size, front), body + done * item.stride,
                         item.body_bytes);
}

}  // namespace

[[gnu::noinline]] std::uint32_t message_writer::write_repeats(stream::send_queue& out,
                                                              const protocol::batch_item& item) {
  const auto size = static_cast<std::uint32_t>(front_bytes_ + item.body_bytes);
  std::uint32_t done = 0;
  while (done < item.count && size <= arena::block_bytes_max) {
    const std::uint32_t left = item.count - done;
    const mutable_bytes room = out.reserve(size, std::min(left * size, arena::block_bytes_max));
    if (room.empty()) break;
    const std::uint32_t count = std::min(left, static_cast<std::uint32_t>(room.size()) / size);
    write_messages(reinterpret_cast<char*>(room.data()), {front_.data(), front_bytes_},
                   item.body + done * item.stride, item, count);
    out.commit(count * size);
    done += count;
  }
  return done;
}

bool message_writer::write_one(subscriber& target, const publication& message) {
  const protocol::batch_item& item = message.item;
  stream::send_queue& out = target.output();
  char* front_end = front_.data() + front_bytes_;
  std::uint32_t skipped = 0;
  if (item.has_headers() && !target.terms().headers) {
    skipped = item.content_offset() + item.header_size;
    const std::uint32_t size = item.total_size - item.header_size;
    front_end =
        protocol::put(std::to_chars(front_end, front_end + front_padding, size).ptr, "\r\n");
  }
  const std::string_view front(front_.data(), front_end);
  if (message.is_shared()) {
    if (!out.append_copy(as_bytes(front))) return false;
    message.stored->refer_to(out, message.stored_offset() + skipped);
    return true;
  }
  const std::string_view rest(item.body + skipped, item.body_bytes - skipped);
  const auto size = static_cast<std::uint32_t>(front.size() + rest.size());
  if (size > arena::block_bytes_max)
    return out.append_copy(as_bytes(std::string(front).append(rest)));
  const mutable_bytes room = out.reserve(size);
  if (room.empty()) return false;
  protocol::put(protocol::put(reinterpret_cast<char*>(room.data()), front), rest);
  out.commit(size);
  return true;
}

[[gnu::noinline]] void message_writer::throttle(subscriber& target, std::size_t messages,
                                                std::size_t bytes) const {
  const open_batch& batch = with_.batch;
  target.overflow().throttle(batch.from, bytes + messages * usual_line_bytes, batch.now);
}

}  // namespace wirebird::broker
