#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/result.hh"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// The logins of an account that the workers already have. The error is for the log, and says why
/// the account is unknown or not trusted.
using account_lookup = result<std::shared_ptr<const auth::account_logins>>;

/// Gives logins the accounts of operator mode. Called on the login threads; never blocks.
class account_source {
 public:
  /// `key`: a valid account key. returns: nothing if the account has to be fetched first.
  [[nodiscard]] virtual std::optional<account_lookup> find(std::string_view key) = 0;
  /// Calls `done` once, on any thread, at the latest after the timeout of the resolver.
  virtual void fetch(std::string key, std::function<void(account_lookup)> done) = 0;

 protected:
  ~account_source() = default;
};

}  // namespace wirebird::agent
