#pragma once

#include <string>
#include <vector>

namespace wirebird::simulator {
class node;
class simulation;
struct subscription;
}  // namespace wirebird::simulator

/// What an operator can read from the servers' configuration and monitoring.
namespace wirebird::simulator::fuzzer {

/// A message in one account.
struct arrival {
  std::string account;
  std::string subject;

  [[nodiscard]] bool operator==(const arrival&) const = default;
};

/// returns: the copies of a message that the node's stream and service imports make, in one step.
[[nodiscard]] std::vector<arrival> imports_of(const node&, const arrival& original);

/// Whether the node's gauge counts a link that has refused interest.
[[nodiscard]] bool has_refusing_link(const node&);

/// Writes the broker's counters that are not zero to the standard output, for each worker.
void print_counters(const simulation&);

/// Whether the server lists the subscription. For an MQTT filter, only its connection must exist.
[[nodiscard]] bool is_listed(const subscription&);

/// An error does not always name the SUB that it refuses. So this ends each subscription in the
/// history that its server does not list. It fails if the client has got fewer errors than that.
/// requires: each open client has its last PONG.
void end_refused_subscriptions(simulation&);

}  // namespace wirebird::simulator::fuzzer
