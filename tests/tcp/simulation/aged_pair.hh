#pragma once

#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/tcp/stack.hh"
#include "tests/sim/clock.hh"
#include "tests/sim/transit.hh"
#include "tests/sim/work_clock.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace wirebird::tcp {

/// Two stacks and one connection, between which frames change hands without being copied: fast
/// enough to move gigabytes in a test. Bytes are the positions in their stream, modulo 251.
class aged_pair {
 public:
  /// `isns`: initial sequence numbers, met within 64 KiB. `path`: its chances follow from `seed`.
  explicit aged_pair(const std::array<std::uint32_t, 2>& isns, const sim::faults& path = {},
                     std::uint32_t mtu = frame_data_bytes, std::uint64_t seed = 1);
  ~aged_pair();

  /// Each side writes `count` more bytes; plays until all have arrived, for `longest` at most.
  /// returns: how long it took; nothing when something is missing.
  [[nodiscard]] std::optional<duration> exchange(std::uint64_t count, duration longest) {
    return exchange(std::array{count, count}, longest);
  }
  [[nodiscard]] std::optional<duration> exchange(const std::array<std::uint64_t, 2>& counts,
                                                 duration longest);
  /// Lets time pass.
  void play(duration length);
  void close();
  /// `what` arrives at side `to`, without text.
  void inject(unsigned to, const segment& what);

  class end final : datagram_sink, stream::handler, stream::acceptor {
   public:
    end(aged_pair&, unsigned side, std::uint32_t isn);
    void write();

    std::uint64_t read = 0;
    std::uint64_t wanted = 0;  ///< bytes to write, since the start
    bool is_wrong = false;     ///< a byte was not the one that was sent
    std::optional<stream::end_reason> ended;
    stream::connection* below = nullptr;
    std::unique_ptr<timer_wheel> wheel;
    sim::scheduler tasks;
    std::unique_ptr<stack> tcp;

   private:
    friend class aged_pair;
    void output(datagram&&, instant now) override;
    [[nodiscard]] std::size_t room() const noexcept override { return 4096; }
    [[nodiscard]] std::uint32_t mtu() const noexcept override { return pair_.mtu_; }
    stream::handler* on_accepted(stream::connection&, instant now) override;
    void on_bytes(slice_queue& unread, instant now) override;
    void on_end_of_stream(instant now) override;
    void on_progress(instant) override { write(); }
    void on_ended(stream::end_reason reason, instant) override;

    aged_pair& pair_;
    unsigned side_;
    random dice_;
    std::deque<std::pair<instant, datagram>> arriving_;  ///< in order of time
    sim::passage towards_;
  };

  std::array<std::unique_ptr<end>, 2> ends;
  /// Asked for each segment that side `from` sends. returns: whether it is lost.
  std::function<bool(unsigned from, const segment&)> loses;
  /// Told when a side has read something.
  std::function<void(unsigned side, instant now)> has_read;
  sim::faults path;
  sim::clock clock;

 private:
  void step();

  std::uint32_t mtu_;
  random dice_;
  plain_frame_pool frames_{16 * 1024};
  arena memory_{std::size_t{64} << 20};
  slice pattern_;
};

}  // namespace wirebird::tcp
