#pragma once

#include "control/jwt/keys.hh"
#include "control/server/resolver/jetstream_accounts.hh"

#include <cstdint>
#include <string>

namespace wirebird::agent {

/// The operator that the storage engine trusts in operator mode. Its keys are new at each start and
/// never leave this process. Immutable; any thread but a worker's.
class private_operator {
 public:
  [[nodiscard]] std::string token() const;
  /// returns: the engine's copy of an account. It has the JetStream claims and no others, since
  /// Wirebird applies those. Copies with different serial numbers differ.
  [[nodiscard]] std::string copy_of(const std::string& key, const jetstream_claims&,
                                    std::uint64_t serial) const;
  /// returns: a bearer token for the supervisor.
  [[nodiscard]] std::string supervisor_in(const std::string& account) const;

 private:
  jwt::key_pair key_ = jwt::key_pair::generate(auth::key_role::op);
  jwt::key_pair user_signer_ = jwt::key_pair::generate(auth::key_role::account);
};

}  // namespace wirebird::agent
