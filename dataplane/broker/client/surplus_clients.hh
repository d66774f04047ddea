#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/types/client_roster.hh"

#include <cstdint>
#include <vector>

namespace wirebird::broker {

class client_session;
class connection_index;
class id_source;
class local_accounts;
struct options;

/// Closes the newest clients when the server or an account has more than its limit allows. Every
/// worker finds the same oldest clients in the roster and closes those of its own that are newer.
/// One worker.
class surplus_clients final : public timer {
 public:
  struct collaborators {
    const options& rules;
    id_source& ids;
    local_accounts& tenants;
    timer_wheel& timers;
    const connection_index& by_id;
  };

  /// `open`: the number of this worker's clients.
  surplus_clients(const collaborators& with, const std::size_t& open) noexcept
      : with_(with), open_(open) {}

  /// returns: the entry of a new client, which is in no account yet.
  [[nodiscard]] client_roster::entry& enrol(std::uint64_t id);
  /// The client of this entry is closed.
  void remove(client_roster::entry&);
  /// A limit may have fallen. All workers must call this. Between iterations.
  void close(instant now) { close(true, now); }

 private:
  /// A client may log in under the old limit after the other workers have chosen. If a surplus is
  /// still left, this worker closes its own newest clients.
  void on_timer(instant now) override { close(false, now); }
  void close(bool spares_oldest, instant now);
  void close_for_server(bool spares_oldest, instant now);
  void close_for_accounts(bool spares_oldest, instant now);
  /// `ids`: of clients on all workers. Calls `close_one` for this worker's, newest first, but for
  /// the `kept` oldest.
  void close_newest(std::vector<std::uint64_t>& ids, std::size_t kept,
                    void (client_session::*close_one)(instant), instant now);
  [[nodiscard]] bool server_has_surplus() const noexcept;
  [[nodiscard]] bool an_account_has_surplus() const noexcept;

  collaborators with_;
  const std::size_t& open_;
  std::vector<client_roster::entry*> spare_;
};

}  // namespace wirebird::broker
