#pragma once

#include "control/daemon/findings/findingz.hh"
#include "control/daemon/findings/node_pages.hh"
#include "control/daemon/findings/rules.hh"
#include "control/daemon/tier/observer.hh"

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control::findings {

/// Serves /findingz. For each reader it judges what no single server can: the states of the nodes,
/// the comparisons between them, and the servers that make no findings themselves. Without readers
/// it does nothing. On the loop.
///
/// Invariant: the timer runs while a reader waits.
class tier_watch {
 public:
  /// `to_ask` outlives this.
  tier_watch(boost::asio::io_context&, tier::observer& to_ask);

  void on_request(const tier::viewer&, tier::observer::respond);

  /// How long a reader waits for the streams and services of servers, after the round.
  static constexpr auto pages_wait = std::chrono::milliseconds(300);

 private:
  [[nodiscard]] bool awaits_pages() const;
  void answer_all();
  void review(const tier::link_survey&, tier::moment now);
  [[nodiscard]] node_report report_of(const tier::node&, tier::moment now) const;
  [[nodiscard]] gaps find_gaps(const tier::link_survey&, tier::moment now) const;

  tier::observer& observer_;
  node_pages pages_;
  boost::asio::steady_timer timer_;
  std::vector<std::pair<tier::viewer, tier::observer::respond>> waiting_;
  book book_;
  std::map<std::string, counter_rises> rises_;  ///< of servers without findings, by id
};

}  // namespace wirebird::control::findings
