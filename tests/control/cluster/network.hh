#pragma once

#include "control/registry/cluster_types.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <queue>
#include <random>
#include <string>
#include <variant>
#include <vector>

namespace wirebird::control {

using shared_info = std::shared_ptr<const protocol::route_info>;
/// What servers say to each other before messages flow.
using line = std::variant<shared_info, protocol::route_connect>;

/// One end of a connection; the other end is `id ^ 1`.
using end_id = std::uint64_t;

/// A server of the simulated cluster, as its network sees it.
class simulated_server {
 public:
  virtual ~simulated_server() = default;
  virtual void start() = 0;
  virtual void on_accepted(end_id, const host_port& remote) = 0;
  virtual void on_dialled(std::uint64_t dial, end_id) = 0;
  virtual void on_dial_failed(std::uint64_t dial) = 0;
  virtual void on_line(end_id, const line&) = 0;
  virtual void on_closed(end_id) = 0;

  [[nodiscard]] virtual const std::string& id() const = 0;
  /// returns: server id and connection end of each route that carries messages.
  [[nodiscard]] virtual std::multimap<std::string, end_id> peers() const = 0;
  /// returns: every URL that clients of this server learn, in order.
  [[nodiscard]] virtual std::vector<std::string> client_urls() const = 0;
};

/// Simulated time, and a network that delays, cuts and heals. Everything follows from the seed.
class network {
 public:
  explicit network(std::uint64_t seed) : random(seed) {}

  [[nodiscard]] instant now() const noexcept { return now_; }
  void after(duration, std::function<void()>);
  /// Runs everything that happens until then.
  void run_until(instant end_time);

  /// A server joins at `address`, or takes the place of a former one there.
  void join(const host_port& address, std::unique_ptr<simulated_server>);
  /// A server disappears. `is_silent`: the machine is gone, so its connections end by timeouts.
  void remove(const host_port& address, bool is_silent);
  [[nodiscard]] const std::map<host_port, std::unique_ptr<simulated_server>>& servers() const {
    return servers_;
  }

  /// Only servers with the same number reach each other. Numbers: 0 unless given.
  void partition(std::map<host_port, int> sides);

  void dial(const host_port& from, std::uint64_t dial, const host_port& to);
  void send(end_id from, line);
  void close(end_id);

  /// returns: a time between both.
  [[nodiscard]] duration any(duration least, duration most);
  std::mt19937_64 random;

 private:
  struct end {
    host_port owner;
    std::uint64_t server = 0;  ///< see numbers_: another one may live at the address later
    bool is_open = true;
    instant busy_until{};  ///< lines arrive in order
  };
  struct event {
    instant at;
    std::uint64_t number;
    std::function<void()> run;
    bool operator<(const event& other) const {
      return std::pair(at, number) > std::pair(other.at, other.number);
    }
  };

  [[nodiscard]] bool can_reach(const host_port&, const host_port&) const;
  /// returns: the server with this number, or nullptr if it has gone.
  [[nodiscard]] simulated_server* find(const host_port&, std::uint64_t number) const;
  void accept(end_id, const std::string& from);
  void deliver(end_id to, const line&);
  void end_other_side(end_id closed);
  void give_up(end_id);

  instant now_{std::chrono::hours(1)};
  std::uint64_t events_made_ = 0;
  std::priority_queue<event> events_;
  std::map<host_port, std::unique_ptr<simulated_server>> servers_;
  std::map<host_port, std::uint64_t> numbers_;  ///< of the servers, never twice the same
  std::uint64_t last_number_ = 0;
  std::map<host_port, int> sides_;
  std::map<end_id, end> ends_;
  end_id next_end_ = 2;
};

}  // namespace wirebird::control
