#pragma once

#include "control/daemon/monitor/streams/sample.hh"
#include "control/daemon/system/engine_requests.hh"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// Samples the streams of the storage engine, so that readers cost it nothing and find a history.
/// Each round first asks only for the totals. They show that the engine answers, and whether a list
/// is affordable. On the loop.
class stream_watch {
 public:
  struct surroundings {
    /// returns: null while the server has no engine.
    std::function<engine_requests*()> engine;
    /// A longer response would close the connection to the broker.
    std::function<std::uint64_t()> max_pending;
    std::function<void()> on_silence;
    std::function<void(std::function<void()>)> run_off_loop;
  };

  stream_watch(boost::asio::io_context&, surroundings);

  /// null before the first answer.
  [[nodiscard]] const std::shared_ptr<const streams::sample>& latest() const noexcept {
    return latest_;
  }

 private:
  using clock = std::chrono::steady_clock;

  void begin_round_after(clock::duration);
  void ask_for_totals();
  void on_no_answer();
  void on_totals(const std::shared_ptr<engine_query>&);
  void read(const std::shared_ptr<engine_query>&, bool is_partial);

  boost::asio::io_context& loop_;
  surroundings dependencies_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<const streams::sample> latest_;
  clock::time_point answered_at_ = clock::now();
  clock::time_point next_list_at_{};
  unsigned failed_listings_ = 0;  ///< since the last complete one
  clock::time_point failed_at_{};
};

}  // namespace wirebird::control
