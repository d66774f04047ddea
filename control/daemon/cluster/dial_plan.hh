#pragma once

#include "control/daemon/plane/link_state.hh"
#include "control/registry/cluster_types.hh"

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Decides which addresses to dial and which names to resolve, and when. Configured routes are
/// dialled for ever, and those that discovery has found as long as it finds them. A server that
/// another one announced is dialled 1 + connect_retries times. A server whose route was lost is
/// dialled for `lost_time`, because its other neighbours do not announce it again. Pure: time and
/// randomness come from outside. On the loop.
class dial_plan {
 public:
  /// Pauses between attempts, with nats-server's values.
  static constexpr duration pause_min = std::chrono::seconds(1);
  static constexpr duration jitter = std::chrono::milliseconds(100);
  /// A server that dialled us dials again after a loss; only later do we.
  static constexpr duration patience = std::chrono::milliseconds(1500);
  static constexpr duration lost_time = std::chrono::minutes(10);
  /// How often the addresses of a name are looked up while all of them are connected.
  static constexpr duration lookup_interval = std::chrono::seconds(30);
  /// An address that has led to this server may be a load balancer's, which leads to another server
  /// next time. A server without routes dials it so often at the usual pace...
  static constexpr std::uint64_t quick_tries_after_self = 10;
  /// ...and otherwise at this one.
  static constexpr duration pause_after_self = std::chrono::seconds(30);
  /// Addresses and names that may wait at a time; further announcements are ignored.
  static constexpr std::size_t targets_max = 4096;

  struct due_dial {
    std::uint64_t dial = 0;
    host_port address;
    std::uint32_t configured_route = 0;
    bool needs_login = false;
    std::string name{};
  };
  struct due {
    std::vector<due_dial> dials;
    std::map<std::string, bool> lookups;  ///< names of hosts, and whether a configured route has it
  };
  /// A failure that the log should show.
  struct report {
    host_port where;
    std::uint64_t attempt = 0;
  };

  dial_plan(std::uint64_t seed, std::uint64_t first_dial) : random_(seed), last_dial_(first_dial) {}

  /// Also after a reload: routes that are no longer configured are not dialled again.
  void configure(const cluster_settings&, instant now);
  /// Replaces pause_min.
  void set_pause(duration length) noexcept { pause_ = length; }
  /// Discovery has found routes of these servers and no others. An address that is gone is dialled
  /// no more, wherever it came from.
  void on_found(const std::set<host_port>& routes, instant now);
  /// Another server has announced `peer`.
  void on_announced(const std::string& peer, const host_port& where, bool needs_login, instant now);
  /// The server `peer` answered attempt `dial`.
  void on_identified(std::uint64_t dial, const std::string& peer);
  /// `peer` has a route. `where`: the address that others dial.
  void on_connected(const std::string& peer, const host_port& where);
  /// `peer` has no route any more. `is_first`: this server dials at once, and else gives the peer
  /// time to dial. `is_leaving`: the peer was in lame duck mode, so only configured routes lead to
  /// it.
  void on_lost(const std::string& peer, const host_port& where, bool needs_login, bool is_first,
               bool is_leaving, instant now);
  /// Attempt `dial` failed, or its connection ended before the route was registered.
  std::optional<report> on_failed(std::uint64_t dial, instant now);
  /// Keeps the reason why attempt `dial` has failed, or why the route to `peer` has ended, for
  /// state_of(). Either may be unknown: 0 or empty.
  void note_error(std::uint64_t dial, std::string_view peer, std::string_view reason);
  /// `addresses`: empty if the lookup failed.
  std::optional<report> on_resolved(const std::string& host,
                                    const std::vector<std::string>& addresses, instant now);

  [[nodiscard]] due take_due(instant now);
  /// For a peer that needs only one connection: the lookups, and of the addresses that are due the
  /// one that has waited longest, as attempt `dial`. `is_ordered`: among equals the first
  /// configured one, and not a random one.
  [[nodiscard]] due take_one(instant now, std::uint64_t dial, bool is_ordered);
  /// The connection of attempt `dial` was established, and has ended.
  void on_ended(std::uint64_t dial, instant now);
  /// returns: when take_due() has something to do, or the greatest time.
  [[nodiscard]] instant next_time() const;
  /// returns: the failures in a row of the address that has fewest. A name counts only while its
  /// lookups fail.
  [[nodiscard]] std::uint64_t fewest_failures() const;
  /// returns: whether `address` belongs to a configured route.
  [[nodiscard]] bool is_configured(const host_port& address) const;
  /// returns: whether there are addresses, and each leads to this server or to a connected one.
  [[nodiscard]] bool reaches_all() const;
  /// returns: the state of a configured route. A name is up if any of its addresses is.
  [[nodiscard]] link_state state_of(const host_port& route) const;

 private:
  enum class origin { configured, found, announced, lost };
  struct target {
    origin from = origin::configured;
    std::uint32_t configured_route = 0;
    bool needs_login = false;
    bool is_busy = false;  ///< an attempt or a lookup is under way
    bool was_connected = false;
    bool is_resolved = false;        ///< the last lookup of this name has found addresses
    bool is_own_listener = false;    ///< the address can lead to no other server
    std::uint64_t dial = 0;          ///< the last attempt
    std::uint64_t failures = 0;      ///< since the last success
    std::uint64_t self_answers = 0;  ///< attempts in a row that led to this server
    std::uint64_t tries_left = 0;    ///< of an announced server
    instant next{};
    instant expires = instant::max();      ///< of a lost server
    std::string peer{};                    ///< the server that answered last, or that was announced
    std::string name{};                    ///< host whose lookup gave this address; empty: none
    std::vector<std::string> addresses{};  ///< of a name, as its last successful lookup gave them
    instant down_since{};                  ///< when it was added, or lost its route
    std::string error{};
  };
  using targets = std::map<host_port, target>;

  [[nodiscard]] bool is_idle(const target&) const;
  /// returns: whether this server answered the last attempt, and another one may answer the next.
  [[nodiscard]] bool may_be_balanced(const target&) const;
  /// returns: whether the target stays while its server is connected.
  [[nodiscard]] static bool is_lasting(const target& one) noexcept {
    return one.from == origin::configured || one.from == origin::found;
  }
  /// returns: what the log should say of the failure of this attempt, if anything.
  [[nodiscard]] std::optional<report> report_of(const host_port&, const target&) const;
  [[nodiscard]] duration pause(std::uint64_t failures);
  [[nodiscard]] duration random_up_to(duration);
  [[nodiscard]] targets::iterator find(std::uint64_t dial);
  /// Schedules the next attempt, or gives up. returns: the following target.
  targets::iterator retry(targets::iterator, instant now);
  /// returns: the target at that address, new or old; nullptr if there are too many.
  target* add(const host_port&, target made);

  std::mt19937_64 random_;
  std::uint64_t last_dial_;
  std::string own_id_;
  host_port listen_;
  std::uint64_t connect_retries_ = 0;
  std::uint64_t connect_reports_ = 1;
  std::uint64_t reconnect_reports_ = 1;
  duration pause_ = pause_min;
  duration backoff_max_{};
  bool needs_login_ = false;  ///< our own route port does, so those of found servers do
  std::set<std::string> connected_;
  std::map<host_port, std::string> connected_at_;  ///< addresses that lead to a connected server
  targets targets_;
  std::set<host_port> found_;  ///< by discovery, at last
};

}  // namespace wirebird::control
