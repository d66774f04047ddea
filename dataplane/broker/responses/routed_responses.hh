#pragma once

#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/message/message_builder.hh"

#include <functional>

namespace wirebird::broker {

/// Carries the response to a request from another cluster to the requester's server, by the prefix
/// `_GR_` of the reply subject. The publisher waits if fanout::holds() says so. One worker.
class routed_responses {
 public:
  struct collaborators {
    const options& rules;
    counters& counts;
    routed_replies& routed;
    subscriptions& interest;
    fanout& fanouts;
    account_bridge& bridge;
    message_builder builder;
  };
  /// Describes the publisher as the requester of an imported service.
  using describer = std::function<session_summary()>;

  explicit routed_responses(collaborators with) noexcept : with_(std::move(with)) {}

  /// If the publisher has got a request whose reply subject lost the prefix (routed_replies), and
  /// the item is its response, reduces the item to its first message and publishes that with the
  /// prefix. returns: false if the item is published as usual, also when no link leads to the
  /// requester.
  [[nodiscard]] bool publish_with_prefix(publication&, const describer&, instant now);

  [[nodiscard]] bool has_prefixes() const noexcept { return !with_.routed.empty(); }

  /// Publishes the first message of an item that a link has sent on a subject with the prefix: it
  /// goes on towards the requester's server, or has arrived and is published like a client's
  /// without the prefix.
  void publish_from_link(publication&, const describer&, instant now);

 private:
  /// An account that reads another account's stream answers JetStream through a service import.
  /// The prefix hides the subject from that import, so this function applies it.
  void import_answer(const publication& routed, const describer&, instant now);

  collaborators with_;
  message_builder bare_{with_.builder};  ///< for import_answer()
};

}  // namespace wirebird::broker
