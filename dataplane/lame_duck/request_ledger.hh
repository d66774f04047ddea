#pragma once

#include "dataplane/broker/api/lame_duck_port.hh"
#include "dataplane/broker/api/reply_index.hh"

#include <array>
#include <list>
#include <optional>
#include <unordered_map>

namespace wirebird::lame_duck {

enum class request_state : std::uint8_t {
  idle,        ///< the client has no open request of a kind that gets answers
  waiting,     ///< it has one
  continuous,  ///< it has one, although a recent request has already got its answer
};

/// What the ledger has seen of a client as a queue member.
struct member_profile {
  /// A request was not seen to get exactly one answer.
  bool is_irregular = false;
  /// Its group may be unable to do without it. A member that never answers counts as busy.
  bool is_busy = false;
  /// It is not busy, and was watched for long enough to say so.
  bool is_mostly_idle = false;
  /// It answers other requests once, but seems to have skipped one that is still open.
  bool has_overdue_request = false;
  /// One grace period after its first request, the number of answers to that request is known.
  instant known_at = instant::min();
  /// The time in which it is expected to finish a request; at most one grace period.
  duration answer_time{};
};

/// The requests that the clients of one worker have received and sent, by reply subject. A request
/// is *open* until its first answer, and *unfinished* until it has as many answers as any request
/// to that client has had. Both end after one grace period.
class request_ledger final : public broker::request_observer {
 public:
  request_ledger(const broker::lame_duck_port& port, duration grace) noexcept
      : port_(port), grace_(grace) {}

  void on_published(const message& sent, std::uint32_t count) override;
  void on_delivered(const message& received, bool is_for_queue) override;
  void expire(instant now);

  [[nodiscard]] duration grace() const noexcept { return grace_; }
  [[nodiscard]] member_profile profile_of(std::uint64_t client, instant now);
  /// Whether the client may still answer a queue message.
  [[nodiscard]] bool may_owe_answer(std::uint64_t client, instant now);
  /// A member that has left a request unfinished now gets only its `answer_time` for the others.
  void hurry(std::uint64_t client) { clients_[client][member].is_hurried = true; }
  [[nodiscard]] bool has_open_queue_request(std::uint64_t client) {
    return clients_[client][member].open > 0;
  }
  /// Whether it gets queue messages whose arrival no answer confirms.
  [[nodiscard]] bool has_jobs_without_answer(std::uint64_t client) {
    const history& of = clients_[client][member];
    return of.has_plain_jobs || of.unanswered > 0;
  }
  /// Requests that began after `since` are recent.
  [[nodiscard]] request_state state_of(std::uint64_t client, instant since, instant now);

 private:
  enum role : std::uint8_t { member, subscriber, requester };
  /// The requests of one client in one role. The times are those at which requests began.
  struct history {
    [[nodiscard]] bool is_irregular() const noexcept {
      return unanswered > 0 || extra_answers_max > 0 || has_untracked;
    }
    [[nodiscard]] bool has_answered() const noexcept { return last_answered != instant::min(); }

    std::uint32_t requests = 0, open = 0;
    std::uint64_t unanswered = 0;
    std::uint32_t extra_answers_max = 0;  ///< to one request, after the first
    bool has_left_unfinished = false, has_untracked = false;
    bool has_plain_jobs = false;  ///< queue messages without a reply subject
    bool has_reordered = false;   ///< it has answered a request after a later one
    bool is_hurried = false;
    instant first = never, last = instant::min(), last_answered = instant::min();
    instant last_uncertain = instant::min();  ///< it may be unfinished without being listed
    duration longest_answer{};
    std::list<instant> unfinished;  ///< oldest first; only of a member
  };
  struct entry {
    history* of = nullptr;
    std::uint32_t open = 0;  ///< requests may share a reply subject
    std::uint32_t extra_answers = 0;
    std::optional<std::list<instant>::iterator> in_unfinished{};
  };

  [[nodiscard]] std::uint64_t key_of(std::uint64_t client, role as, std::string_view reply) const {
    return port_.hash(reply) + client * 3 + as;
  }
  void add_request(role as, const message& request);
  void add_answers(role as, const message& answer, std::uint32_t count);
  /// returns: whether the request was listed as unfinished.
  static bool remove_from_unfinished(entry&) noexcept;
  [[nodiscard]] duration answer_time(const history&) const noexcept;
  [[nodiscard]] bool is_busy(const history&, instant now) const noexcept;
  [[nodiscard]] bool has_overdue_request(const history&, instant now) const noexcept;
  /// When a member is expected to have sent its last answer.
  [[nodiscard]] instant expected_end(const history&, instant now) const noexcept;

  const broker::lame_duck_port& port_;
  duration grace_;
  std::unordered_map<std::uint64_t, std::array<history, 3>> clients_;
  broker::reply_index<entry> entries_;
};

}  // namespace wirebird::lame_duck
