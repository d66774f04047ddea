#include "perf/ice/rings.hh"

#include <bit>

namespace wirebird::ice {

std::uint64_t* rings::receive_descriptor() const noexcept {
  return static_cast<std::uint64_t*>(receiving_.descriptors) +
         receive_head_ * fake::intel::receive_descriptor_words(receiving_.format);
}

std::uint8_t* rings::free_buffer() const noexcept {
  constexpr std::uint32_t tail_unit = 8;  // the hardware ignores the lower bits
  if (receive_head_ == *receiving_.tail / tail_unit * tail_unit) return nullptr;
  return std::bit_cast<std::uint8_t*>(*receive_descriptor());
}

void rings::receive(std::size_t size) {
  constexpr std::uint64_t checked = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
  fake::intel::write_back(receiving_.format, {size, checked, std::nullopt}, receive_descriptor());
  receive_head_ = (receive_head_ + 1) % receiving_.size;
}

std::span<const std::string_view> rings::next_sent() {
  buffers_.clear();
  while (send_head_ != *sending_.tail) {
    auto& entry = static_cast<fake::intel::send_descriptor*>(sending_.descriptors)[send_head_];
    send_head_ = (send_head_ + 1) % sending_.size;
    const auto buffer = decoder_.read(entry);
    if (!buffer) continue;
    buffers_.emplace_back(std::bit_cast<const char*>(buffer->address), buffer->size);
    to_report_ = buffer->wants_report ? &entry : nullptr;
    if (buffer->ends_packet) break;
  }
  return buffers_;
}

void rings::complete_at(std::chrono::nanoseconds time) {
  if (to_report_ != nullptr) completions_.push_back({time, to_report_});
}

void rings::report_completions(std::chrono::nanoseconds now) {
  for (; !completions_.empty() && completions_.front().time <= now; completions_.pop_front())
    decoder_.mark_done(*completions_.front().descriptor);
}

}  // namespace wirebird::ice
