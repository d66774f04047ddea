// The rules. Each reads the JSON that servers report, so the same rule judges this server every
// second and other servers when they have answered. They read no clock, and no peer's text can make
// them throw.
#pragma once

#include "control/daemon/findings/book.hh"
#include "control/daemon/findings/finding.hh"
#include "control/daemon/tier/down_links.hh"

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>

#include <boost/json/value.hpp>

namespace wirebird::control::findings {

/// What is known of one server. A document that is missing or out of date is null.
struct node_report {
  node_name node{};
  std::uint64_t slow_consumers = 0;  ///< since its start
  std::uint64_t in_msgs_per_sec = 0;
  boost::json::value status{};    ///< NODEZ
  boost::json::value traffic{};   ///< TRAFFICZ
  boost::json::value streams{};   ///< STREAMZ; `stale` also if the server is down
  boost::json::value services{};  ///< SERVICEZ with `measured`
  bool hides_streams = false;     ///< it may serve streams that `streams` does not list
};

/// The parameters with which those three are asked for.
inline constexpr const char* traffic_parameters = "limit=64";
inline constexpr const char* streams_parameters = "limit=100";
inline constexpr const char* services_parameters = "measured=1&limit=1024";

/// Remembers when the counters of one server last rose.
class counter_rises {
 public:
  /// returns: whether the counter has risen within `recent_ns`, as far as the calls show that.
  [[nodiscard]] bool has_risen(const std::string& name, std::uint64_t value, tier::moment now);
  /// Another finding tells of the rises so far.
  void dismiss(const std::string& name) { counters_[name].is_risen = false; }

 private:
  struct counter {
    std::uint64_t value = 0;
    std::chrono::steady_clock::time_point read_at{};
    std::chrono::steady_clock::time_point risen_at{};
    bool is_risen = false;
  };
  std::map<std::string, counter> counters_;
};

/// returns: what the node is called: its name, or else its address or the start of its id.
[[nodiscard]] node_name name_of(const tier::node&);
/// A node that is lost for longer is taken to be gone for good.
[[nodiscard]] bool is_recently_lost(const tier::node&, tier::moment now);

// Rules that need only one server's report.
void judge_node(observations&, const node_report&, counter_rises&, tier::moment now);
void judge_subjects(observations&, const node_report&);
void judge_dialled_links(observations&, const node_report&, tier::moment now);

// Rules of the kinds with `is_comparison`. `earlier`: the book that gets the observations.
void judge_storage(observations&, std::span<const node_report>);
void judge_services(observations&, std::span<const node_report>, const book& earlier,
                    tier::moment now);
/// requires: the reports are those of all servers, because the rule uses their sum.
void judge_publishers(observations&, std::span<const node_report>, const book& earlier);
void judge_lost_leaf(observations&, const node_name& hub, const std::string& leaf,
                     std::int64_t since_ns, tier::moment now);

/// The servers that had a route to this one, which the roster follows without requests.
void judge_neighbours(observations&, const tier::roster&, tier::moment now);
/// All nodes, and the links whose servers do not judge them. requires: a recent round.
void judge_roster(observations&, const tier::roster&, const tier::link_survey&, tier::moment now);

}  // namespace wirebird::control::findings
