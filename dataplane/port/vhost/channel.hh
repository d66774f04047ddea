#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace wirebird::port::vhost {

/// The requests of the vhost-user protocol that we send or record.
enum class request : std::uint32_t {
  get_features = 1,
  set_features = 2,
  set_owner = 3,
  set_mem_table = 5,
  set_vring_num = 8,
  set_vring_addr = 9,
  set_vring_base = 10,
  get_vring_base = 11,
  set_vring_kick = 12,
  set_vring_call = 13,
  get_protocol_features = 15,
  set_protocol_features = 16,
  get_queue_num = 17,
  set_vring_enable = 18,
};

inline constexpr std::size_t regions_max = 8;

/// The payloads of these requests are whole 64-bit words. Two 32-bit fields share a word, with the
/// first in its lower half.
struct message {
  request kind{};
  std::array<std::uint64_t, 1 + 4 * regions_max> words{};
  std::vector<owned_descriptor> files;
};

/// A vhost-user connection. Any failure closes it, and later calls do nothing, so a series of
/// requests needs one check at its end.
class channel {
 public:
  channel() = default;
  /// Calls wait for the other end, but fail once `cancel` is readable.
  channel(owned_descriptor connected, int cancel) noexcept
      : socket_(std::move(connected)), cancel_(cancel) {}

  explicit operator bool() const noexcept { return static_cast<bool>(socket_); }
  [[nodiscard]] int descriptor() const noexcept { return socket_.get(); }

  /// requires: no more words and files than a message has.
  void send(request kind, std::span<const std::uint64_t> words, std::span<const int> files = {}) {
    write_message(kind, false, words, files);
  }
  void send(request kind, std::uint64_t word, std::span<const int> files = {}) {
    write_message(kind, false, {&word, 1}, files);
  }
  void reply(request kind, std::uint64_t word) { write_message(kind, true, {&word, 1}, {}); }
  [[nodiscard]] std::optional<message> receive();
  /// Sends a request and waits for its reply. returns: 0 after a failure.
  std::uint64_t ask(request, std::span<const std::uint64_t> words = {});

 private:
  void write_message(request, bool is_reply, std::span<const std::uint64_t>, std::span<const int>);
  [[nodiscard]] bool read_bytes(void* into, std::size_t size, std::vector<owned_descriptor>& files);
  [[nodiscard]] bool wait_for(short events) const;

  owned_descriptor socket_;
  int cancel_ = -1;
};

}  // namespace wirebird::port::vhost
