#pragma once

#include "control/daemon/plane/batch.hh"
#include "control/daemon/plane/link.hh"
#include "control/daemon/plane/memory_view.hh"
#include "control/daemon/plane/rows_wanted.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Makes workers bring the plane memory up to date before a page reads it. Requests during one
/// refresh share the next one, so the workers do one refresh at a time at any request rate. Long
/// lists rest: after a long list was written, it is not written again before 150 times the writing
/// time has passed. Earlier requests get the existing list. On the loop.
class refresher {
 public:
  using callback = std::function<void(batch&)>;
  using clock = std::chrono::steady_clock;

  /// How long a list rests after it was written.
  class rest {
   public:
    /// `entries`: length of the list; `cost`: the time that a worker needed to write it.
    void begin(clock::time_point now, std::uint64_t entries, std::chrono::nanoseconds cost) {
      constexpr int times_cost = 150;
      constexpr std::chrono::nanoseconds longest = std::chrono::seconds(10);
      until_ = entries < short_list ? now : now + std::min(times_cost * cost, longest);
    }
    [[nodiscard]] bool is_over(clock::time_point now) const noexcept { return now >= until_; }
    /// A shorter list never rests: written 50 times a second, it costs less than 1 % of a worker.
    static constexpr std::uint64_t short_list = 256;

   private:
    clock::time_point until_{};
  };

  refresher(boost::asio::io_context& loop, link& to, const memory_view& memory)
      : link_(to), memory_(memory), timer_(loop) {}

  /// Calls back when every worker has written its figures after this call, or after `patience`;
  /// then some figures are older. Lists that rest stay as they are, unless `wanted.all_new`.
  void refresh(const rows_wanted& wanted, callback);
  /// During a callback: whether all workers have written their statistics in time.
  [[nodiscard]] bool is_done() const noexcept;
  /// During a callback: whether all workers have finished the lookups in time.
  [[nodiscard]] bool has_looked_up() const noexcept;
  /// During a callback: the keys of those lookups, ascending.
  [[nodiscard]] std::span<const protocol::plane::lookup_key> keys() const noexcept { return keys_; }

  /// returns: a number for a message, which is greater than any of this control or an earlier one.
  [[nodiscard]] static std::uint64_t number_after(std::uint64_t last) noexcept {
    return std::max(last + 1, static_cast<std::uint64_t>(clock::now().time_since_epoch().count()));
  }

  /// Longer than a machine stalls in normal operation.
  static constexpr auto patience = std::chrono::seconds(3);
  static constexpr auto look_every = std::chrono::microseconds(500);

 private:
  void start();
  void look();
  void finish();
  [[nodiscard]] rows_wanted without_those_at_rest(rows_wanted) const noexcept;

  link& link_;
  const memory_view& memory_;
  boost::asio::steady_timer timer_;
  std::deque<std::pair<rows_wanted, callback>> waiting_;  ///< for the next refresh
  rows_wanted at_work_on_;
  std::vector<protocol::plane::lookup_key> keys_;
  rest rows_;
  std::vector<std::uint64_t>
      spent_ns_;  ///< time that each worker had spent on lists when this refresh began
  bool paths_are_there_ = false;  ///< in the rows that rest
  bool all_are_there_ = false;    ///< those rows are not only the first ones
  std::vector<callback> served_;  ///< callbacks of the current refresh
  std::uint64_t number_ = 0;      ///< of the current refresh
  std::chrono::steady_clock::time_point give_up_at_;
};

}  // namespace wirebird::control
