#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/crossing/mesh.hh"
#include "dataplane/lame_duck/queue_handover.hh"

#include <deque>
#include <optional>

namespace wirebird::lame_duck {

/// What lame duck mode still waits for on one worker.
struct worker_progress {
  std::size_t clients = 0;
  std::size_t standby_members = 0;
  std::size_t links = 0;       ///< whose peers have not confirmed the last messages
  std::uint64_t timeouts = 0;  ///< counters::lame_duck_timeouts
  bool is_finished = false;
};

/// Lame duck mode on one worker. It works in bounded steps in the background. After the grace
/// period the clients get their turns, the newest first. At its turn, a client hands its queue
/// members over, and is closed once it has no open request. Leaf nodes with such members follow.
/// Finally the peers of the links confirm the last messages.
class lame_duck final : private timer, private broker::lame_duck_listener {
 public:
  /// All arguments outlive it. `mesh`: null for a single worker.
  lame_duck(broker::lame_duck_port&, timer_wheel&, stream::scheduler&, random&,
            const broker::id_source&, crossing::mesh*);
  ~lame_duck() override;

  /// It finishes at most `length` after the grace period. Once, on every worker.
  void begin(duration grace, duration length, instant now);
  [[nodiscard]] worker_progress progress() const noexcept;

 private:
  enum class stage : std::uint8_t { off, clients, other_workers, links, finished };
  /// The states of a client after its turn. Only the deadline closes one that is `needed`.
  enum class client_phase : std::uint8_t { needed, awaiting_pause, closing };
  struct due_client {
    std::uint64_t id = 0;
    instant since{};  ///< when it began to await a pause
    client_phase state = client_phase::needed;
    instant receipt_requested_at = instant::min();
  };

  void on_client_moving(std::uint64_t id, instant now) override {
    handover_.add_moving_client(id, now);
  }
  void on_shutdown() override;
  void on_timer(instant) override { tasks_.wake(job_, stream::work_class::background); }
  void step(instant now);
  [[nodiscard]] duration::rep clients_left() const noexcept {
    return std::max<duration::rep>(static_cast<duration::rep>(ids_.open()), 1);
  }
  void give_turns(instant now);
  /// Finds the clients whose last input is being processed, and tells the other workers.
  void watch_ending_input();
  void close_due_clients(instant now);
  void advance(due_client&, const broker::connection_state&, instant now);
  [[nodiscard]] bool is_serving(std::uint64_t id, const broker::connection_state&, instant now);
  [[nodiscard]] bool awaits_receipt(due_client&, const broker::connection_state&, instant now);
  [[nodiscard]] bool is_worth_waiting(const due_client&, const broker::connection_state&,
                                      instant now);
  void count_timeouts(std::size_t connections) noexcept;

  broker::lame_duck_port& port_;
  timer_wheel& timers_;
  stream::scheduler& tasks_;
  random& choices_;
  const broker::id_source& ids_;
  std::size_t worker_count_;
  crossing::lame_duck_workers alone_;  ///< stands in for that of a mesh
  crossing::lame_duck_workers& workers_;
  queue_handover handover_{{port_, timers_, tasks_, workers_}};
  std::optional<request_ledger> ledger_;
  duration grace_{}, gap_max_{};
  instant first_turn_{}, end_{};
  instant withdraw_by_{};  ///< leaves members the time for a withdrawal and a grace period
  instant cutoff_{};  ///< busy clients are closed, which leaves time for their input and the links
  stage stage_ = stage::off;
  std::vector<std::uint64_t> waiting_;  ///< client ids; the last has the next turn
  std::deque<due_client> due_;
  std::size_t to_watch_ =
      0;  ///< one past the next place in the sessions; see lame_duck_port::places()
  std::int64_t empty_searches_ = 0;  ///< of all sessions, since the last ending input
  bool has_ending_input_ = true;     ///< assumed until the searches show otherwise
  std::uint64_t ending_mark_ = 0, final_mark_ = 0;
  instant receipts_requested_at_{};
  std::size_t missing_receipts_ = 0;
  std::uint64_t timeouts_ = 0;
  stream::job<lame_duck, &lame_duck::step> job_{*this};
};

}  // namespace wirebird::lame_duck
