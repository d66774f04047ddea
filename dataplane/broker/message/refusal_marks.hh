#pragma once

#include "protocol/batch_item.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::broker {

/// Counts how often a queue message has been refused after it came from a peer that forgets the
/// number of its passes (protocol/route/README.md). Each refusal adds a leading zero to the first
/// size of the message, which is the only part of a line that all peers pass on as it is and that
/// means nothing to clients.
class refusal_marks {
 public:
  explicit refusal_marks(const protocol::batch_item& item) noexcept {
    const std::string_view sizes(item.body, item.content_offset());
    const std::string_view first = sizes.substr(0, sizes.find_first_not_of("0123456789"));
    while (zeros_ + 1 < first.size() && first[zeros_] == '0') ++zeros_;
    digits_ = first.size() - zeros_;
  }

  [[nodiscard]] std::size_t count() const noexcept {
    return zeros_ + digits_ > width_max() ? 0 : zeros_;
  }
  [[nodiscard]] bool has_room() const noexcept { return count() + digits_ < width_max(); }
  /// Removes the leading zeros from the view of the message.
  void strip(protocol::batch_item& item) const noexcept {
    item.body += zeros_;
    item.body_bytes -= static_cast<std::uint32_t>(zeros_);
  }

 private:
  /// Servers read sizes of up to nine digits. A library that pads its sizes uses all of them, so
  /// marks leave one free where they can.
  [[nodiscard]] std::size_t width_max() const noexcept { return digits_ < 8 ? 8 : 9; }

  std::size_t zeros_ = 0;
  std::size_t digits_ = 0;
};

}  // namespace wirebird::broker
