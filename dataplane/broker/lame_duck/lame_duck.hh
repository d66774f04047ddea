#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/broker/lame_duck/queue_handover.hh"
#include "dataplane/broker/summaries.hh"

#include <deque>
#include <optional>

namespace wirebird::broker {

class client_session;
class fanout;
class links;
class worker_links;

/// Lame duck mode on one worker, and its whole interface to the broker. It works in bounded steps
/// in the background. After the grace period the clients get their turns, the newest first. At its
/// turn, a client hands its queue members over, and is closed once it has no open request. Leaf
/// nodes with such members follow. Finally the peers of the links confirm the last messages.
class lame_duck final : public timer {
 public:
  struct collaborators {
    queue_handover::collaborators groups;
    random& choices;
    const id_source& ids;
    const fanout& fanouts;
    worker_links& peers;
    links& all_links;
    const std::vector<std::unique_ptr<client_session>>& sessions;
    const std::size_t& open_clients;
    std::function<client_session*(std::uint64_t id)> find_open;  ///< null for a closed client
  };

  /// All references outlive it.
  explicit lame_duck(collaborators with) : with_(std::move(with)) {}
  ~lame_duck() override { flow_.observe_requests(nullptr); }

  /// The client has subscribed on another server. This may also happen before begin().
  void on_client_moving(std::uint64_t id, instant now) { handover_.add_moving_client(id, now); }
  /// It finishes at most `length` after the grace period.
  void begin(duration grace, duration length, instant now);
  [[nodiscard]] lame_duck_progress progress() const noexcept {
    return {with_.open_clients, handover_.last_walk().standby_members, missing_receipts_,
            flow_.counts.lame_duck_timeouts.value(), stage_ == stage::finished};
  }

 private:
  enum class stage : std::uint8_t { clients, other_workers, links, finished };
  /// The states of a client after its turn. Only the deadline closes one that is `needed`.
  enum class client_phase : std::uint8_t { needed, awaiting_pause, closing };
  struct due_client {
    std::uint64_t id = 0;
    instant since{};  ///< when it began to await a pause
    client_phase state = client_phase::needed;
  };

  void on_timer(instant) override { flow_.tasks.wake(job_, stream::work_class::background); }
  void step(instant now);
  [[nodiscard]] duration::rep clients_left() const noexcept {
    return std::max<duration::rep>(static_cast<duration::rep>(with_.ids.open()), 1);
  }
  void give_turns(instant now);
  /// Finds the clients whose last input is being processed, and tells the other workers.
  void watch_ending_input();
  void close_due_clients(instant now);
  void advance(due_client&, publisher&, instant now);
  [[nodiscard]] bool is_serving(const publisher&, instant now);
  [[nodiscard]] bool is_worth_waiting(const due_client&, const publisher&, instant now);
  /// Whether the other workers have taken what was published up to the first call after a reset of
  /// `mark`. With messages between links, the lanes may never be empty.
  [[nodiscard]] bool is_passed_on(std::uint64_t& mark) noexcept;

  collaborators with_;
  flow_state& flow_ = with_.groups.flow;
  lame_duck_workers& workers_ = with_.groups.workers;
  queue_handover handover_{with_.groups};
  std::optional<request_ledger> ledger_;
  duration grace_{}, gap_max_{};
  instant first_turn_{}, end_{};
  instant withdraw_by_{};  ///< leaves members the time for a withdrawal and a grace period
  instant cutoff_{};  ///< busy clients are closed, which leaves time for their input and the links
  stage stage_ = stage::clients;
  std::vector<std::uint64_t> waiting_;  ///< client ids; the last has the next turn
  std::deque<due_client> due_;
  std::size_t to_watch_ = 0;  ///< one past the next place in the sessions; see broker::places()
  std::int64_t empty_searches_ = 0;  ///< of all sessions, since the last ending input
  bool has_ending_input_ = true;     ///< assumed until the searches show otherwise
  std::uint64_t ending_mark_ = 0, final_mark_ = 0;
  instant receipts_requested_at_{};
  std::size_t missing_receipts_ = 0;
  stream::job<lame_duck, &lame_duck::step> job_{*this};
};

}  // namespace wirebird::broker
