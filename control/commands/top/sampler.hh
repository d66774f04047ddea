#pragma once

#include "control/common/http_client.hh"
#include "control/registry/types.hh"

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace wirebird::commands {

/// Which clients and subjects `top` lists.
struct top_selection {
  static constexpr int limit_max = 256;  ///< that of /trafficz

  int limit = 5;                ///< entries in each list
  std::string sort = "msgs";    ///< or `bytes`
  std::string account{};        ///< empty: all
  bool hides_internal = false;  ///< leave out inboxes and the subjects of servers

  /// Keeps the busiest entries, in order.
  void rank(boost::json::array& entries) const;
};

/// Reads the statistics of the servers, and derives rates from one call to the next.
class top_sampler {
 public:
  top_sampler(tls_files tls, top_selection wanted)
      : tls_(std::move(tls)), wanted_(std::move(wanted)) {}

  /// `servers`: the first is reached at `entry`. returns: an object for each server that answers.
  [[nodiscard]] std::vector<boost::json::object> sample(
      const control::http_endpoint& entry, const std::vector<control::server_entry>& servers);
  /// returns: /findingz without the findings that are resolved or about other accounts; null if
  /// that server does not give it.
  [[nodiscard]] boost::json::value active_findings(const control::http_endpoint& entry) const;
  /// The servers that have not answered in the last sample().
  [[nodiscard]] const std::vector<control::server_entry>& unreachable() const noexcept {
    return unreachable_;
  }

 private:
  using clock = std::chrono::steady_clock;
  /// A document with counters that only grow, and when it was read.
  struct reading {
    boost::json::value counters;
    clock::time_point at;
  };
  /// One server, and the ways to it.
  struct source {
    const control::server_entry& server;
    const control::http_endpoint& entry;
    bool is_entry;
  };

  /// returns: null if the server does not give this document.
  [[nodiscard]] boost::json::value fetch(const source&, const std::string& endpoint,
                                         const std::string& query) const;
  [[nodiscard]] std::optional<boost::json::object> row_of(const source&);
  void add_traffic(const source&, boost::json::object& row);
  void add_clients_of_connz(const source&, const std::string& filter, boost::json::object& row);
  /// returns: the growth per second of a counter in `now` since the last sample of `key`.
  [[nodiscard]] std::uint64_t rate(const std::string& key, const reading& now,
                                   const char* counter) const;

  tls_files tls_;
  top_selection wanted_;
  std::map<std::string, reading> last_, current_;
  std::vector<control::server_entry> unreachable_;
};

}  // namespace wirebird::commands
