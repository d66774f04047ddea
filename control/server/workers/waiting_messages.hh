#pragma once

#include <concepts>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::agent {

/// Messages between the two processes that wait, in their order, until there is room for them.
class waiting_messages {
 public:
  explicit waiting_messages(std::size_t bytes_max = std::size_t{4} * 1024 * 1024) noexcept
      : bytes_max_(bytes_max) {}

  /// returns: false when too much waits; then the packet is lost.
  [[nodiscard]] bool add(std::string packet) {
    if (bytes_ + packet.size() > bytes_max_) return false;
    add_always(std::move(packet));
    return true;
  }
  void add_always(std::string packet) {
    bytes_ += packet.size();
    packets_.push_back(std::move(packet));
  }
  /// Gives packets to `send(packet)` until that returns false. returns: whether none is left.
  template <std::predicate<std::string_view> Send>
  bool flush(Send&& send) {
    while (!packets_.empty() && send(std::string_view(packets_.front()))) {
      bytes_ -= packets_.front().size();
      packets_.pop_front();
    }
    return packets_.empty();
  }
  void clear() noexcept {
    packets_.clear();
    bytes_ = 0;
  }
  [[nodiscard]] bool empty() const noexcept { return packets_.empty(); }
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  std::size_t bytes_max_;
  std::deque<std::string> packets_;
  std::size_t bytes_ = 0;
};

}  // namespace wirebird::agent
