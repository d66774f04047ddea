#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>

namespace wirebird::control {

/// Divides the work on `$SYS` requests, and the memory of requests and replies, between accounts.
/// Accounts take turns, and each may hold as much of a budget as is free. An account starts no
/// request while a reply of its own waits. Operators have the empty name. On the loop.
///
/// The sender of a long backlog may have left. So while an account has one, its newest request
/// alternates with its oldest, and the account's other clients do not wait for all of it.
class request_queue {
 public:
  using clock = std::chrono::steady_clock;

  /// Something that waits for its turn, with the memory that it holds meanwhile.
  struct task {
    std::size_t bytes = 0;
    std::function<void()> run;
    clock::time_point arrived{};  ///< of a request
  };

  /// `can_send`: whether the connection takes another reply now.
  explicit request_queue(std::function<bool()> can_send,
                         std::function<clock::time_point()> now = clock::now)
      : can_send_(std::move(can_send)), now_(std::move(now)) {}

  /// The task begins the request, which has to end with finish(). returns: false if the account
  /// has used its share of `budget`.
  [[nodiscard]] bool add(const std::string& account, task, std::size_t budget);
  /// requires: the account has a request in progress, likewise for finish().
  [[nodiscard]] bool has_room_for_reply(const std::string& account, std::size_t bytes,
                                        std::size_t budget) const;
  /// `reply` sends the reply; it is empty if there is none.
  void finish(const std::string& account, task reply);
  /// Sends replies and begins requests, as far as possible.
  void advance();
  /// Whether a request has waited so long that its task should only send an error.
  [[nodiscard]] bool is_overdue(clock::time_point arrived) const {
    return now_() - arrived >= wait_max;
  }

  /// Requests in progress: of operators, and of all accounts together.
  static constexpr std::size_t running_max = 256;
  static constexpr std::size_t running_per_account_max = 16;
  /// A backlog is long once its oldest request has waited for so long.
  static constexpr auto long_wait = std::chrono::milliseconds(500);
  /// By default, the client libraries and the `nats` command have given up by then.
  static constexpr auto wait_max = std::chrono::seconds(10);

 private:
  struct backlog {
    std::list<task> tasks;
    std::size_t bytes = 0;

    void push(task, std::size_t& total_bytes);
    [[nodiscard]] task pop(std::size_t& total_bytes);
  };
  struct account_state {
    backlog requests;
    backlog replies;
    std::size_t running = 0;
    bool has_turn = false;  ///< it is in `starting_`
    bool took_newest = false;
  };
  using table = std::map<std::string, account_state>;

  /// Gives the account a turn if it can begin a request, and forgets it if it is idle.
  void review(table::iterator);
  [[nodiscard]] task take_request(account_state&);
  bool send_next();
  bool start_next();

  std::function<bool()> can_send_;
  std::function<clock::time_point()> now_;
  table accounts_;
  std::deque<table::iterator> starting_;  ///< operators are at the front
  std::deque<table::iterator> sending_;   ///< the accounts with replies
  std::size_t request_bytes_ = 0;
  std::size_t reply_bytes_ = 0;
  std::size_t running_ = 0;  ///< without those of operators
  bool is_advancing_ = false;
};

}  // namespace wirebird::control
