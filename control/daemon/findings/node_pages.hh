#pragma once

#include "control/daemon/tier/observer.hh"

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include <boost/json/value.hpp>

namespace wirebird::control::findings {

/// The streams and the services of each server, which a round of /tierz does not ask for. On the
/// loop.
///
/// Invariant: a server has at most one open request for each of the two.
class node_pages {
 public:
  struct source {
    boost::json::value page;  ///< null if the last request has failed
    std::string error;
    std::chrono::steady_clock::time_point due{};
    bool is_asked = false;
    bool has_ended = false;  ///< any request

    /// Whether the last answer, or its failure, describes the present.
    [[nodiscard]] bool is_current(tier::moment now) const noexcept {
      return has_ended && now.steady < due + std::chrono::seconds(5);
    }
  };
  struct sources {
    source streams;
    source services;
  };

  /// `on_answer`: is called after each answer. `to_ask` outlives this.
  node_pages(tier::observer& to_ask, std::function<void()> on_answer)
      : observer_(to_ask), on_answer_(std::move(on_answer)) {}

  /// requires: a recent round.
  void ask_due(tier::moment now);
  /// returns: empty sources for a server that has not been asked.
  [[nodiscard]] const sources& of(const std::string& id) const;
  /// Whether a page of this server is wanted, and is not current.
  [[nodiscard]] bool is_awaited(const tier::node&, tier::moment now) const;
  [[nodiscard]] static bool has_streams(const tier::node&);
  /// Whether the server is silent or was lost lately, so that its streams are missed.
  [[nodiscard]] static bool is_down(const tier::node&, tier::moment now);

  static constexpr auto pause = std::chrono::milliseconds(1500);
  /// It leaves most of observer::node_requests_max to the dashboard.
  static constexpr std::size_t requests_max = 32;
  /// A server without /streamz lists everything for each request, in one message of up to 2 MiB.
  static constexpr std::size_t foreign_assets_max = 1500;
  static constexpr auto foreign_pause_per_asset = std::chrono::milliseconds(5);

 private:
  using member = source sources::*;
  using answer_user = std::function<void(boost::json::value, std::string error)>;

  void ask(const std::string& id, const std::string& endpoint, const char* parameters, answer_user);
  void ask_for_streams(const tier::node&, tier::moment now);
  [[nodiscard]] answer_user keeper(const std::string& id, member,
                                   std::chrono::milliseconds longer_pause = {});

  tier::observer& observer_;
  std::function<void()> on_answer_;
  std::map<std::string, sources> by_node_;
  std::size_t open_requests_ = 0;
};

}  // namespace wirebird::control::findings
