#include "dataplane/port/offload/segmenter.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <cstring>

namespace wirebird::port {

namespace {

void advance_sequence(std::uint8_t* tcp, std::uint32_t count) noexcept {
  store_be32(tcp + field::tcp_sequence, load_be32(tcp + field::tcp_sequence) + count);
}

}  // namespace

tcp_layout segmenter::write_next(frame& into) noexcept {
  WIREBIRD_ASSERT(large_.marks().segment_bytes > 0);
  WIREBIRD_ASSERT(!is_done());
  WIREBIRD_ASSERT(into.tailroom() > layout_.payload_at);
  const std::uint32_t size = std::min(
      {left_, std::uint32_t{large_.marks().segment_bytes}, into.tailroom() - layout_.payload_at});
  std::uint8_t* const front = into.append(layout_.payload_at + size).data();
  std::memcpy(front, large_.bytes().data(), layout_.payload_at);
  advance_sequence(front + layout_.tcp_at, large_.attached_bytes() - left_);
  left_ -= size;
  if (left_ > 0) clear_final_flags(front + layout_.tcp_at);
  for (std::uint32_t done = 0; done < size;) {
    if (used_ == piece_->size()) {
      ++piece_;
      used_ = 0;
    }
    const std::uint32_t count = std::min(size - done, piece_->size() - used_);
    std::memcpy(front + layout_.payload_at + done, piece_->data() + used_, count);
    done += count;
    used_ += count;
  }
  return layout_.with_payload(size);
}

void skip_payload(frame& large, std::uint32_t count) noexcept {
  WIREBIRD_ASSERT(count < large.attached_bytes());
  const tcp_layout layout = tcp_layout_of(large.bytes()).value_or(tcp_layout{});
  advance_sequence(&large.writable()[layout.tcp_at], count);
  large.trim_attached(count);
}

}  // namespace wirebird::port
