#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/api/reply_store.hh"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::engine {

/// Interest in the reply subjects of requests that have just come through a gateway.
///
/// Between clusters, a request and the interest in its reply travel on different connections. If
/// the request arrives first, the engine would discard its own response. So the engine gets the
/// interest in advance, in a queue group whose end cannot remove the real interest.
class provisional_interest final : private timer {
 public:
  /// Sends lines to the engine.
  using writer = std::function<void(std::string_view)>;

  provisional_interest(broker::reply_store& store, timer_wheel& timers, writer write) noexcept
      : store_(store), timers_(timers), write_(std::move(write)) {}
  ~provisional_interest() override;

  // These two append what the engine has to get to `lines`.
  void add(std::string& lines, accounts::account_record&, std::string_view reply, instant now);
  /// The real interest has come and gone, so a pull with a matching reply must get no message.
  void withdraw_matching(std::string& lines, std::string_view account, std::string_view pattern);

 private:
  struct entry;
  using entry_map = std::map<std::pair<std::string_view, std::string>, entry*>;

  void on_timer(instant now) override;

  broker::reply_store& store_;
  timer_wheel& timers_;
  writer write_;
  entry_map entries_;  ///< by account and reply subject
  /// Lines that wait for the timer, because an entry may end while a message is being written.
  std::string withdrawals_;
};

}  // namespace wirebird::engine
