#pragma once

#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/publish/fanout.hh"
#include "dataplane/broker/publish/message_builder.hh"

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
  explicit routed_responses(collaborators with) noexcept : with_(std::move(with)) {}

  /// If the publisher has got a request whose reply subject lost the prefix (routed_replies), and
  /// the item is its response, reduces the item to its first message and publishes that with the
  /// prefix. returns: false if the item is published as usual, also when no link leads to the
  /// requester.
  [[nodiscard]] bool publish_with_prefix(publication&, instant now);

  /// Publishes the first message of an item that a link has sent on a subject with the prefix: it
  /// goes on towards the requester's server, or has arrived and is published like a client's
  /// without the prefix.
  void publish_from_link(publication&, instant now);

 private:
  collaborators with_;
};

}  // namespace wirebird::broker
