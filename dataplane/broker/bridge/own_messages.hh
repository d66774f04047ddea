#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/delivery/batch_output.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "dataplane/stream/scheduler.hh"

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

class account_bridge;
class fanout;

/// Messages that the server itself publishes in an account. Streams export them like any other
/// message; mappings and service imports do not apply. One worker.
class own_messages final : private stream::task {
 public:
  struct collaborators {
    stream::scheduler& tasks;
    counter& lost_messages;
    subscriptions& interest;
    batch_output& output;
    fanout& fanouts;
    account_bridge& bridge;
    message_builder builder;
  };

  explicit own_messages(collaborators with) noexcept : with_(std::move(with)) {}

  /// requires: a subject without white space, and that no fan-out is running.
  void publish(account_state&, std::string_view subject, std::string_view payload, instant now);
  void assert_may_publish() const noexcept { with_.output.assert_may_publish(); }
  /// Publishes it from a task, so this may be called at any time.
  void post(account_state& account, std::string subject, std::string payload);

 private:
  void step(instant now) override;

  struct posted {
    account_state* account = nullptr;
    std::string subject;
    std::string payload;
  };

  collaborators with_;
  std::vector<posted> posted_;
};

}  // namespace wirebird::broker
