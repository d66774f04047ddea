#include "dataplane/worker/subscription_writer.hh"

#include "protocol/plane/memory_layout.hh"

#include <array>
#include <atomic>
#include <string_view>

namespace wirebird::worker {

void subscription_writer::begin() noexcept {
  bytes_ = 0;
  missing_ = 0;
  protocol::plane::store_word(record_, protocol::plane::load_word(record_) | 1U);
  std::atomic_thread_fence(std::memory_order_release);
}

void subscription_writer::on_subscription(const broker::subscription_summary& one) noexcept {
  const protocol::plane::subscription_head head{one.client,
                                                one.delivered,
                                                one.max,
                                                static_cast<std::uint32_t>(one.subject.size()),
                                                static_cast<std::uint32_t>(one.queue.size()),
                                                static_cast<std::uint32_t>(one.sid.size())};
  const std::size_t text_size = one.subject.size() + one.queue.size() + one.sid.size();
  const std::size_t size = sizeof head + (text_size + 7) / 8 * 8;
  if (size > capacity_ - bytes_) {
    ++missing_;
    return;
  }
  std::uint8_t* at = record_ + protocol::plane::sequence_bytes + bytes_;
  protocol::plane::store_words(at, &head, sizeof head);
  at += sizeof head;
  std::array<std::uint8_t, 8> word{};
  std::size_t filled = 0;
  for (const std::string_view part : {one.subject, one.queue, one.sid}) {
    for (const char letter : part) {
      word[filled++] = static_cast<std::uint8_t>(letter);
      if (filled < word.size()) continue;
      protocol::plane::store_words(at, word.data(), word.size());
      at += word.size();
      filled = 0;
      word = {};
    }
  }
  if (filled > 0) protocol::plane::store_words(at, word.data(), word.size());
  bytes_ += size;
}

void subscription_writer::end() noexcept {
  protocol::plane::store_word(record_, protocol::plane::load_word(record_) + 1);
}

}  // namespace wirebird::worker
