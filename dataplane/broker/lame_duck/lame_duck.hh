#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/counters.hh"
#include "dataplane/broker/events.hh"
#include "dataplane/broker/summaries.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

namespace wirebird::broker {

class client_session;
class fanout;
class links;
class queue_handover;
class worker_links;

/// Lame duck mode on one worker, in bounded steps in the background.
///
/// After the grace period the clients get their turns, the newest first and with random gaps, so
/// that they do not all connect to other servers at once. A client's queue members are handed over
/// one grace period before its turn, and it is closed at its first quiet moment after the turn.
/// When no worker has a client left, the peers of the links confirm the last messages.
class lame_duck final : public timer {
 public:
  using session_list = std::vector<std::unique_ptr<client_session>>;
  struct collaborators {
    timer_wheel& timers;
    stream::scheduler& tasks;
    random& choices;
    counters& counts;
    id_source& ids;
    const fanout& fanouts;
    worker_links& peers;
    const std::size_t& open_clients;
    const std::size_t& input_drains;
    std::function<client_session*(std::uint64_t id)> find_client;
  };

  /// All references outlive it. It finishes at most `length` after the grace period.
  lame_duck(const collaborators&, const session_list&, links&, queue_handover&, duration grace,
            duration length, instant now);

  [[nodiscard]] lame_duck_progress progress() const noexcept;

 private:
  enum class stage : std::uint8_t { clients, other_workers, links, finished };

  struct due_client {
    std::uint64_t id = 0;
    instant since{};  ///< it waits only for a quiet moment since then; `never`: it is closing
  };

  void on_timer(instant now) override;
  void step(instant now);
  void list_clients();
  /// returns: null unless the client is open.
  [[nodiscard]] client_session* find(std::uint64_t id) const noexcept;
  void give_turns(instant now);
  /// Finds the clients whose last input is being processed, and tells the other workers.
  void watch_ending_input();
  void close_quiet_clients(instant now);
  /// returns: whether the client is closed, or will be after its input.
  [[nodiscard]] bool try_to_close(client_session&, instant& since, instant now);
  [[nodiscard]] bool is_quiet(client_session&, duration waited, instant now) const;
  /// Whether the other workers have taken what was published up to the first call after a reset of
  /// `mark`. With messages between links, the lanes may never be empty.
  [[nodiscard]] bool is_passed_on(std::uint64_t& mark) noexcept;
  void await_receipts(instant now);

  collaborators with_;
  const session_list& sessions_;
  links& links_;
  queue_handover& handover_;
  duration grace_;
  instant end_;
  instant cutoff_;     ///< busy clients are closed, which leaves time for their input and the links
  instant last_turn_;  ///< leaves time for a quiet moment
  instant next_turn_;
  duration interval_{};  ///< between turns
  stage stage_ = stage::clients;
  std::vector<std::uint64_t> waiting_;  ///< client ids; the last has the next turn
  std::size_t not_handed_over_ = 0;     ///< at the front of `waiting_`
  std::deque<due_client> due_;
  std::size_t to_watch_ = 0;          ///< one past the next place in `sessions_`
  std::uint64_t ending_client_ = 0;   ///< one whose end lies behind unread input
  std::uint64_t empty_searches_ = 0;  ///< of all sessions, after the last such client
  bool has_ending_input_ = true;      ///< assumed until the searches show otherwise
  std::uint64_t ending_mark_ = 0, final_mark_ = 0;
  instant receipts_requested_at_{};
  std::size_t missing_receipts_ = 0;
  stream::job<lame_duck, &lame_duck::step> job_{*this};
};

}  // namespace wirebird::broker
