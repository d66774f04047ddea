#pragma once

#include "control/daemon/cluster/dial_plan.hh"
#include "control/daemon/cluster/link_decider.hh"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// How one remote is dialled: a hub of leaf nodes, or another cluster.
struct remote_settings {
  std::vector<host_port> urls{};          ///< configured ones, in their order
  std::string connect{};                  ///< JSON of CONNECT, without secrets
  std::string label{};                    ///< what the log calls it, such as `gateway "west"`
  bool randomize = true;                  ///< otherwise the first URL is tried first
  duration pause = dial_plan::pause_min;  ///< between two attempts at one address...
  duration backoff_max{};                 ///< ...which doubles up to this
  /// Each address is tried so often in a row, then the remote is removed; nothing: for ever.
  std::optional<std::uint64_t> attempts_max{};
  std::uint32_t connect_reports = 3600;  ///< as in cluster_settings, like the next
  std::uint32_t reconnect_reports = 1;
  /// Only this HTTP proxy is resolved and dialled. It is asked for the URLs in turn.
  std::optional<host_port> proxy{};
};

/// Keeps one connection to each remote, to any of its URLs. It tries one address at a time, by the
/// dial_plan that routes have too. A link_decider owns it and passes its events on.
class remote_dialer {
 public:
  /// URLs that gossip may add to one remote.
  static constexpr std::size_t learnt_urls_max = 256;

  /// `actions` outlives this.
  remote_dialer(link_actions& actions, protocol::link_kind kind, std::uint64_t seed)
      : actions_(actions), kind_(kind), random_(seed) {}

  /// Adds the remote, or changes it. It closes no connection.
  void configure(const std::string& remote, remote_settings, instant now);
  void remove(const std::string& remote) { remotes_.erase(remote); }
  [[nodiscard]] bool has(const std::string& remote) const { return remotes_.contains(remote); }
  [[nodiscard]] std::size_t size() const noexcept { return remotes_.size(); }
  /// returns: the state of each remote, by the name that configure() got. The caller describes it.
  [[nodiscard]] std::map<std::string, link_state> states() const;
  /// Replaces the URLs that gossip has added. Has no effect on an unknown remote.
  void set_learnt_urls(const std::string& remote, const std::vector<std::string>& urls,
                       instant now);

  /// A dialled link is open. returns: false if it has to be closed, because its remote is unknown
  /// or has another one.
  [[nodiscard]] bool on_opened(const opened_link&);
  /// The peer has accepted the link, so its end will not count as a failed attempt.
  void on_established(std::uint64_t link);
  /// Has no effect unless on_opened() accepted the link. `wait`: before the remote is dialled
  /// again.
  void on_closed(std::uint64_t link, std::string_view reason, instant now, duration wait = {});
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now);
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses, instant now);
  /// Dials what is due. Call it only after link_decider::on_state_end(), like the next.
  void on_time(instant now);
  [[nodiscard]] instant next_time() const;

 private:
  struct peer {
    dial_plan plan;
    remote_settings settings{};
    std::uint64_t dial = 0;  ///< the attempt that is under way, or that opened `link`; 0: none
    std::uint64_t link = 0;  ///< 0: none is open
    bool is_established = false;
    instant not_before{};
    std::vector<host_port> learnt_targets{};  ///< with a proxy: the URLs from gossip
    std::size_t next_target = 0;              ///< counts through the configured URLs and these
    bool was_connected = false;
    instant down_since{};  ///< when it was added, or lost an established link
    std::string error{};
  };
  using peers = std::map<std::string, peer>;

  /// Sends the command, with the remote's next URL as its target.
  void dial_through_proxy(peer&, protocol::plane::dial_route);
  /// Logs the failure if it is due, and removes the remote if it has used up its attempts.
  void report(peers::iterator, const std::optional<dial_plan::report>&, std::string_view reason);

  link_actions& actions_;
  protocol::link_kind kind_;
  std::mt19937_64 random_;
  peers remotes_;
};

/// A server on a machine without a global address announces its listener as 0.0.0.0 or ::, which
/// cannot be dialled. returns: the URLs, with the address of their sender in place of such a host.
[[nodiscard]] std::vector<std::string> with_sender_address(std::vector<std::string> urls,
                                                           const std::string& sender);

}  // namespace wirebird::control
