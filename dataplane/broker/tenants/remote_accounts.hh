#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// The names that the hub of this server's JetStream domain has for local accounts, with one entry
/// for each leaf connection. API calls of all accounts travel in the system account, and the hub
/// takes the account from their `Nats-Request-Info`.
class remote_accounts {
 public:
  void add(std::string_view local, std::string_view remote);
  void remove(std::string_view local, std::string_view remote);
  /// returns: the hub's name for the account that has sent a request with this header block, or
  /// `otherwise` if that account is not connected.
  [[nodiscard]] std::string_view of_requester(std::string_view block,
                                              std::string_view otherwise) const;

 private:
  std::multimap<std::string, std::string, std::less<>> names_;  ///< by the local name in JSON
};

}  // namespace wirebird::broker
