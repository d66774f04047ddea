#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/publish/message_builder.hh"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class account_bridge;
class batch_output;
class fanout;
struct flow_state;

/// Messages that the server itself publishes in an account. Streams export them like any other
/// message; mappings and service imports do not apply. One worker.
class own_messages {
 public:
  own_messages(flow_state& flow, subscriptions& interest, batch_output& output, fanout& fanouts,
               account_bridge& bridge) noexcept;

  /// requires: a subject without white space, and that no fan-out is running.
  void publish(account_state&, std::string_view subject, std::string_view payload, instant now);
  /// Publishes it at the end of this iteration, so this may be called at any time.
  void post(account_state& account, std::string subject, std::string payload) {
    posted_.push_back({&account, std::move(subject), std::move(payload)});
  }
  [[nodiscard]] bool has_posted() const noexcept { return !posted_.empty(); }
  void publish_posted(instant now);

 private:
  struct posted {
    account_state* account = nullptr;
    std::string subject;
    std::string payload;
  };

  flow_state& flow_;
  subscriptions& interest_;
  batch_output& output_;
  fanout& fanouts_;
  account_bridge& bridge_;
  message_builder builder_;
  std::vector<posted> posted_;
};

}  // namespace wirebird::broker
