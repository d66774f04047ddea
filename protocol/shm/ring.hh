#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

/// Two byte rings in memory that a client shares with the server. See README.md.
namespace wirebird::protocol::shm {

/// The first bytes of a client, sent with one system call. The number is the version of the layout.
inline constexpr std::string_view request_line = "SHM 1\r\n";
/// What the requests of all versions start with.
inline constexpr std::string_view request_prefix = "SHM ";
/// The server's last line on the socket. It carries the descriptor of the memory.
inline constexpr std::string_view grant_line = "+SHM\r\n";

/// The offset of the first ring: a multiple of every page size.
inline constexpr std::size_t header_bytes = std::size_t{64} << 10;
inline constexpr std::size_t ring_bytes_min = header_bytes;
inline constexpr std::size_t ring_bytes_max = std::size_t{64} << 20;

[[nodiscard]] constexpr bool is_ring_size(std::size_t bytes) noexcept {
  return std::has_single_bit(bytes) && bytes >= ring_bytes_min && bytes <= ring_bytes_max;
}

/// The distance at which a stream of short messages prefetches.
inline constexpr std::size_t stream_lead_bytes = 1024;

/// The shared state of one ring. The fields are 128 bytes apart, because CPUs fetch cache lines in
/// pairs.
struct ring_state {
  alignas(128) std::atomic<std::uint64_t> written;  ///< bytes since the start
  alignas(128) std::atomic<std::uint64_t> consumed;
  alignas(128) std::atomic<std::uint32_t> consumer_waits;
  alignas(128) std::atomic<std::uint32_t> producer_waits;
};

/// The start of the memory. Its initial state is all zeros.
struct header {
  ring_state to_server;
  ring_state to_client;
};
static_assert(sizeof(header) == 1024 && std::atomic<std::uint64_t>::is_always_lock_free);

/// One ring in this process. `data` is mapped twice in a row, so every run of bytes is contiguous.
struct ring {
  ring_state* state = nullptr;
  std::uint8_t* data = nullptr;
  std::size_t size = 0;
};

namespace detail {

inline void prefetch_to_write(const void* line) noexcept {
#if defined(__x86_64__)
  // x86-64-v2 lacks this instruction, and each CPU of that level runs it or ignores it.
  asm volatile("prefetchw %0" : : "m"(*static_cast<const char*>(line)));
#else
  __builtin_prefetch(line, 1);
#endif
}

/// Stores an index. returns: whether the peer waited for that. The fence pairs with the one below:
/// either this side sees the flag, or the peer sees the index.
inline bool advance(std::atomic<std::uint64_t>& index, std::uint64_t value,
                    std::atomic<std::uint32_t>& peer_waits) noexcept {
  index.store(value, std::memory_order_release);
  std::atomic_thread_fence(std::memory_order_seq_cst);
  return peer_waits.load(std::memory_order_relaxed) != 0 &&
         peer_waits.exchange(0, std::memory_order_relaxed) != 0;
}

/// Sets the flag. returns: whether the peer's index is still `known`.
inline bool await(const std::atomic<std::uint64_t>& index, std::uint64_t known,
                  std::atomic<std::uint32_t>& waits) noexcept {
  waits.store(1, std::memory_order_relaxed);
  std::atomic_thread_fence(std::memory_order_seq_cst);
  return index.load(std::memory_order_relaxed) == known;
}

/// Reads a byte some pages beyond `index` until the ring has wrapped for the first time. The kernel
/// then maps that page, and usually its neighbours. A ring that has carried only a login stays as
/// it is, because mapped pages count as the memory of the process.
inline void map_ahead(const ring& shared, std::uint64_t index) noexcept {
  constexpr std::size_t lead_bytes = ring_bytes_min / 4;
  constexpr std::size_t login_bytes = 2048;
  if (index < login_bytes || index >= shared.size) return;
  const volatile std::uint8_t* const later = shared.data + index + lead_bytes;
  [[maybe_unused]] const std::uint8_t ignored = *later;
}

}  // namespace detail

/// The writing end. It keeps its own index privately and validates the consumer's.
class producer {
 public:
  producer() = default;
  explicit producer(const ring& shared) noexcept : ring_(shared) {}

  /// The free space, which may be more or less than `wanted`. The consumer's index is read only if
  /// less than `wanted` is known to be free.
  [[nodiscard]] std::span<std::uint8_t> writable(std::size_t wanted) noexcept {
    if (free_bytes() < wanted) {
      const std::uint64_t consumed = ring_.state->consumed.load(std::memory_order_acquire);
      if (consumed - consumed_ > written_ - consumed_) is_corrupt_ = true;
      if (is_corrupt_) return {};
      consumed_ = consumed;
    }
    return {ring_.data + (written_ & (ring_.size - 1)), free_bytes()};
  }
  /// Requests the cache line that a stream of short messages will reach soon.
  void prefetch_ahead() const noexcept {
    detail::prefetch_to_write(ring_.data + (written_ & (ring_.size - 1)) + stream_lead_bytes);
  }
  /// Adds the first `bytes` of writable(). The consumer sees them after publish().
  void commit(std::size_t bytes) noexcept { written_ += bytes; }
  /// returns: whether the caller must wake the peer.
  [[nodiscard]] bool publish() noexcept {
    return detail::advance(ring_.state->written, written_, ring_.state->consumer_waits);
  }

  /// Takes the page faults of later messages now.
  void map_ahead() const noexcept { detail::map_ahead(ring_, written_); }

  /// Whether the consumer has moved since writable() last read its index.
  [[nodiscard]] bool has_new_space() const noexcept {
    return ring_.state->consumed.load(std::memory_order_relaxed) != consumed_;
  }
  /// Asks for one wake-up when there is new space. returns: false if there is some already.
  [[nodiscard]] bool prepare_wait() noexcept {
    return detail::await(ring_.state->consumed, consumed_, ring_.state->producer_waits);
  }
  /// Withdraws that request, which saves the peer a system call.
  void cancel_wait() noexcept { ring_.state->producer_waits.store(0, std::memory_order_relaxed); }
  /// Whether the consumer has stored an impossible index. The connection must end.
  [[nodiscard]] bool is_corrupt() const noexcept { return is_corrupt_; }

 private:
  [[nodiscard]] std::size_t free_bytes() const noexcept {
    return ring_.size - (written_ - consumed_);
  }

  ring ring_;
  std::uint64_t written_ = 0;
  std::uint64_t consumed_ = 0;
  bool is_corrupt_ = false;
};

/// The reading end. It keeps its own index privately and validates the producer's.
class consumer {
 public:
  consumer() = default;
  explicit consumer(const ring& shared) noexcept : ring_(shared) {}

  /// All bytes that are published and not consumed. The peer can change them at any time, so a
  /// reader that does not trust it copies them first.
  [[nodiscard]] std::span<const std::uint8_t> readable() noexcept {
    prefetch();
    const std::uint64_t written = ring_.state->written.load(std::memory_order_acquire);
    if (written - written_ > ring_.size - (written_ - consumed_)) is_corrupt_ = true;
    if (is_corrupt_) return {};
    written_ = written;
    return {at(consumed_), written_ - consumed_};
  }
  /// Drops the first `bytes` of readable(). They stay valid until release().
  void consume(std::size_t bytes) noexcept { consumed_ += bytes; }
  /// Undoes a part of consume(). requires: no release() since then.
  void put_back(std::size_t bytes) noexcept { consumed_ -= bytes; }
  /// Returns the consumed space to the producer. returns: whether the caller must wake the peer.
  [[nodiscard]] bool release() noexcept {
    return detail::advance(ring_.state->consumed, consumed_, ring_.state->producer_waits);
  }

  /// Takes the page faults of later messages now.
  void map_ahead() const noexcept { detail::map_ahead(ring_, consumed_); }

  /// Whether the producer has moved since the last readable().
  [[nodiscard]] bool has_new_bytes() const noexcept {
    prefetch();
    return ring_.state->written.load(std::memory_order_relaxed) != written_;
  }
  /// Asks for one wake-up when there are new bytes. returns: false if there are some already.
  [[nodiscard]] bool prepare_wait() noexcept {
    return detail::await(ring_.state->written, written_, ring_.state->consumer_waits);
  }
  /// Withdraws that request, which saves the peer a system call.
  void cancel_wait() noexcept { ring_.state->consumer_waits.store(0, std::memory_order_relaxed); }
  /// Whether the producer has stored an impossible index. The connection must end.
  [[nodiscard]] bool is_corrupt() const noexcept { return is_corrupt_; }

 private:
  [[nodiscard]] const std::uint8_t* at(std::uint64_t index) const noexcept {
    return ring_.data + (index & (ring_.size - 1));
  }
  /// Lets the cache misses of the next bytes overlap with that of the index. With its control line,
  /// a payload of 64 bytes can touch three cache lines.
  void prefetch() const noexcept {
    __builtin_prefetch(at(written_));
    __builtin_prefetch(at(written_) + 64);
    __builtin_prefetch(at(written_) + 128);
  }

  ring ring_;
  std::uint64_t written_ = 0;
  std::uint64_t consumed_ = 0;
  bool is_corrupt_ = false;
};

}  // namespace wirebird::protocol::shm
