#pragma once

#include "tests/server/resolver/resolver_node.hh"

#include <chrono>
#include <cstdint>
#include <deque>

namespace wirebird::agent {

/// Resolvers of all four kinds, the system account between them, and an account server, in virtual
/// time. Messages are delayed, and those from or to a server that is cut off are lost.
/// WIREBIRD_TRACE prints them.
class resolver_network {
 public:
  static constexpr duration tick = std::chrono::milliseconds(50);

  explicit resolver_network(random&);
  resolver_network(const resolver_network&) = delete;
  resolver_network& operator=(const resolver_network&) = delete;

  /// Stops early when the test has failed.
  void advance(duration);
  /// `from`: null for an administrator.
  void publish(const system_message&, resolver_node* from = nullptr);
  void trace(const std::string& event);

  instant now = instant{} + std::chrono::hours(1);
  resolver_clock clock;
  token_issuer issuer;
  std::deque<resolver_node> nodes;  ///< the first is a full resolver
  /// Messages may take longer than a lookup, and the account server fails or serves old tokens.
  bool is_faulty = false;
  std::uint64_t digest = 0;  ///< of all traced events

 private:
  void deliver(resolver_node& to, const system_message&);
  [[nodiscard]] std::string served_token(const std::string& key);

  random& choices_;
};

}  // namespace wirebird::agent
