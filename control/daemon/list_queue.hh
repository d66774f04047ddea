#pragma once

#include "control/daemon/monitor/http/http_server.hh"
#include "control/daemon/plane/refresher.hh"
#include "control/daemon/plane/subscription_lister.hh"
#include "control/daemon/plane/usage.hh"
#include "control/daemon/task_pool.hh"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>

namespace wirebird::control {

/// Prepares the pages that list subscriptions. Each takes a snapshot of its own, chooses its list
/// from that, and is rendered when the list has arrived. They take turns, so that only one such
/// snapshot exists and only one text is rendered at a time. On the loop.
class list_queue {
 public:
  /// All references outlive the queue.
  struct surroundings {
    boost::asio::io_context& loop;
    link& to_wirebird;
    const memory_view& memory;
    refresher& refreshes;
    const usage& used;
    task_pool& threads;
    /// Only during a callback of the refresher.
    std::function<std::shared_ptr<snapshot>(const rows_wanted&)> take_snapshot;
    /// Renders a plan. The first argument is its series, as in task_pool.
    std::function<void(const std::string&, page_plan, std::shared_ptr<const snapshot>,
                       http_server::respond)>
        make_page;
  };

  explicit list_queue(surroundings);

  /// requires: the plan has `lists`.
  void submit(std::string series, page_plan, http_server::respond);

 private:
  struct job {
    std::string series;
    page_plan plan;
    http_server::respond respond;
  };

  void start();
  void fail_all();
  void fetch(std::optional<list_request>);
  void render_first(const list_result&);
  /// returns: the bytes that lists may take.
  [[nodiscard]] std::uint64_t allowance() const;

  surroundings with_;
  std::uint64_t budget_;  ///< as in the server's settings
  subscription_lister lister_;
  std::deque<job> jobs_;             ///< the first one is being prepared
  std::shared_ptr<snapshot> taken_;  ///< for that one
};

}  // namespace wirebird::control
