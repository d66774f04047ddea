#pragma once

#include "control/daemon/findings/rules.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/plane/own_findings.hh"
#include "control/daemon/tier/leaf_roll.hh"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control::findings {

/// Judges this server every second, with or without a reader, so that its findings have a true age
/// and no short fault is missed. It sends nothing to other servers, and reads no list of clients.
/// On the loop.
///
/// Invariant: it waits for at most one refresh of the workers' figures.
class own_watch {
 public:
  struct surroundings {
    /// The figures as the workers have last written them.
    std::function<std::shared_ptr<const snapshot>(const rows_wanted&)> take;
    /// Renders a plan after the workers have written new figures.
    std::function<void(page_plan, std::function<void(page)>)> show;
  };

  /// `known` outlives this.
  own_watch(boost::asio::io_context&, const tier::roster& known, surroundings);

  [[nodiscard]] const std::shared_ptr<const own_findings>& latest() const noexcept {
    return latest_;
  }

  static constexpr auto interval = std::chrono::seconds(1);
  /// Counters change only when the workers are asked, which wakes those that sleep.
  static constexpr std::uint64_t reviews_per_refresh = 3;
  /// The leaf connections are listed when their number has changed. One can also replace another.
  static constexpr auto leaves_interval = std::chrono::seconds(30);

 private:
  void wait();
  void review(const snapshot&);
  void refresh(const snapshot&, tier::moment now);
  void publish(tier::moment now, bool is_pending);

  const tier::roster& known_;
  surroundings dependencies_;
  boost::asio::steady_timer timer_;
  page_plan status_;
  page_plan traffic_;
  page_plan streams_;
  page_plan services_;
  rows_wanted rows_;  ///< of those four
  book book_;
  counter_rises rises_;
  tier::leaf_roll leaves_;
  std::chrono::steady_clock::time_point leaves_at_{};
  std::shared_ptr<const own_findings> latest_;
  std::uint64_t reviews_ = 0;
  bool is_refreshing_ = false;
};

}  // namespace wirebird::control::findings
