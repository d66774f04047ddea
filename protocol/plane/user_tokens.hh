#pragma once

#include "protocol/plane/memory_layout.hh"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

/// What does not fit into a connection_row. The sections open_tokens and closed_tokens hold one
/// line for each connection with a user token or a long name: its id, a blank, and a JSON object
/// with `jwt`, `issuer_key` and `tags`, and with `name`, `lang`, `version`, `user` and `subject`.
///
/// A record has the form of a text_record. Its writer appends lines, and changes the sequence only
/// when it empties the record, so a reader succeeds while connections come and go. Each worker has
/// one record of open connections, which it fills anew with its rows, and two
/// of closed ones, which it fills in turn.
namespace wirebird::protocol::plane {

inline constexpr std::size_t closed_token_records = 2;

/// Writes one record. One thread.
class line_record {
 public:
  line_record() = default;
  /// `stride`: of the whole record, a multiple of 8.
  line_record(std::uint8_t* record, std::size_t stride) noexcept
      : record_(record), capacity_(stride - text_head_bytes) {}

  /// `line`: without a line end. returns: false if it does not fit.
  bool append(std::string line) noexcept {
    line.append(8 - line.size() % 8, '\n');
    if (line.size() > capacity_ - size_) return false;
    store_words(record_ + text_head_bytes + size_, line.data(), line.size());
    size_ += line.size();
    ++lines_;
    store_word(record_ + sequence_bytes, size_);
    return true;
  }

  void clear() noexcept {
    if (size_ == 0) return;
    size_ = lines_ = 0;
    const std::uint64_t size = 0;
    write_locked(record_, &size, sizeof size);
    std::atomic_thread_fence(std::memory_order_release);
  }

  [[nodiscard]] std::size_t lines() const noexcept { return lines_; }

 private:
  std::uint8_t* record_ = nullptr;
  std::size_t capacity_ = 0;
  std::size_t size_ = 0;
  std::size_t lines_ = 0;
};

/// returns: the lines of a record, with empty ones between them; none if it was emptied meanwhile.
/// requires: stride >= text_head_bytes.
[[nodiscard]] inline std::string read_lines(const std::uint8_t* record, std::size_t stride) {
  const std::uint64_t sequence = load_word(record);
  const std::uint64_t size = load_word(record + sequence_bytes);
  std::string lines(std::min<std::uint64_t>(size, stride - text_head_bytes) / 8 * 8, '\0');
  load_words(lines.data(), record + text_head_bytes, lines.size());
  std::atomic_thread_fence(std::memory_order_acquire);
  if (sequence % 2 != 0 || load_word(record) != sequence) lines.clear();
  return lines;
}

}  // namespace wirebird::protocol::plane
