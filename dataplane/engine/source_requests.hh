#pragma once

#include "dataplane/base/timer_wheel.hh"

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::engine {

class engine_session;

/// The open requests with which the mirrors and sources of one account create their consumers.
///
/// The storage engine waits 30 s for the response to a request that was lost in an outage, and
/// cannot be made to retry meanwhile. So when the origin may have become reachable, each lost
/// request gets an error response, and then the engine is told to retry. A request that a slow
/// origin may still answer is left alone. Outside the system account, the engine uses reply
/// subjects with engine_message::source_prefix for nothing else.
class source_requests final : private timer {
 public:
  source_requests(engine_session& link, timer_wheel& timers, std::string_view account)
      : link_(link), timers_(timers), account_(account) {}
  ~source_requests() override = default;

  /// The engine has subscribed to the reply subject.
  void on_opened(std::string_view reply);
  /// The request has arrived. The engine sends it only if the link has interest in `subject`.
  void on_sent(std::string_view reply, std::string_view subject);
  /// The engine has unsubscribed from the reply subject.
  void on_closed(std::string_view reply, instant now);
  /// A connection or an API has appeared. The requests that were never sent are lost, and so are
  /// those that were sent to `interest` before.
  void on_reachable(std::string_view interest = {});

 private:
  struct request {
    std::string subject;  ///< empty: no responder has the request
    bool is_cancelled = false;
  };

  void on_timer(instant now) override;
  void schedule();

  engine_session& link_;
  timer_wheel& timers_;
  std::string account_;
  std::map<std::string, request, std::less<>> open_;  ///< by reply subject
  bool has_become_reachable_ = false;
  instant cancel_at_ = never;
  instant earliest_cancel_{};
  instant retry_at_ = never;
};

}  // namespace wirebird::engine
