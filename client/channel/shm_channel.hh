#pragma once

#include "client/channel/socket_channel.hh"
#include "protocol/shm/mapping.hh"

#include <cstddef>

namespace wirebird::client {

/// Two rings that are shared with the server; see protocol/shm/README.md. Beside the interface of
/// all channels, it lets the caller read and write in place.
class shm_channel final : public channel {
 public:
  explicit shm_channel(const server_url& to) : socket_(to) {}
  ~shm_channel() override {
    // A child does not inherit the mapping, and may have something else at its addresses.
    if (is_inherited()) forget(memory_);
  }

  /// Also succeeds if the server refuses. read() then has its -ERR, and the end of the stream.
  bool open() override;
  void on_open_timeout() override;
  ssize_t write(std::string_view bytes) override;
  ssize_t read(std::span<char> into) override;
  void flush() override {
    if (!has_ended_ && output_.publish()) wake_server();
    // A client that only publishes has to notice the end too, without taking a wake-up.
    if (const clock::time_point now = coarse_now(); now >= next_socket_check_) check_end(now);
  }
  bool advance(clock::time_point now) override;
  bool has_input() override { return !can_peek(1) || !peek().empty(); }
  bool has_space() override { return has_ended_ || !output_.writable(1).empty(); }
  std::optional<pollfd> prepare_wait(bool has_output) override;

  /// Whether peek() is sure to reach this size. If not, the caller has to read().
  [[nodiscard]] bool can_peek(std::size_t size) const noexcept {
    return size <= ring_bytes_ / 2 && greeting_.empty() && !has_ended_;
  }
  /// All input. It is valid until it is consumed.
  [[nodiscard]] std::string_view peek() noexcept {
    const auto bytes = input_.readable();
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
  void consume(std::size_t count) noexcept {
    input_.consume(count);
    unreleased_ += count;
    if (unreleased_ >= release_bytes) release();
  }
  /// Returns the consumed space to the server. returns: whether advance() has no other work.
  [[nodiscard]] bool rests(clock::time_point now) noexcept {
    if (unreleased_ > 0) release();
    return !has_waited_ && now < next_socket_check_;
  }

  /// returns: space in the ring, or null. The server sees it after commit() and flush().
  [[nodiscard]] char* reserve(std::size_t size) noexcept {
    if (has_ended_) return nullptr;
    const auto space = output_.writable(size);
    return space.size() < size ? nullptr : reinterpret_cast<char*>(space.data());
  }
  void commit(std::size_t size) noexcept {
    output_.commit(size);
    output_.prefetch_ahead();
  }

 private:
  /// A busy reader returns space in steps, so that the server rarely reloads the index.
  static constexpr std::size_t release_bytes = protocol::shm::ring_bytes_min / 4;

  /// returns: false if nothing has arrived.
  [[nodiscard]] bool receive_greeting();
  void map_rings();
  void release() noexcept;
  void wake_server() noexcept;
  void check_end(clock::time_point now) noexcept;

  socket_channel socket_;
  owned_descriptor granted_;
  protocol::shm::mapping memory_;
  protocol::shm::producer output_;
  protocol::shm::consumer input_;
  std::size_t ring_bytes_ = 0;  ///< 0: there are no rings
  std::size_t unreleased_ = 0;
  std::string greeting_;  ///< the unread lines that came on the socket
  clock::time_point next_socket_check_{};
  bool has_requested_ = false;
  bool has_waited_ = false;
  bool has_ended_ = false;
};

}  // namespace wirebird::client
