#pragma once

#include "dataplane/auth/rules.hh"
#include "dataplane/broker/api/reply_store.hh"

#include <cstdint>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// The reply subjects that one connection may publish to because it got requests with them
/// (`allow_responses`). Only a keyed hash of 64 bits is kept of each subject. One worker.
class reply_permits {
 public:
  /// requires: the permissions allow responses, and stay valid until change().
  reply_permits(reply_store&, accounts::account_record*, const auth::permissions&) noexcept;
  ~reply_permits();
  reply_permits(const reply_permits&) = delete;
  reply_permits& operator=(const reply_permits&) = delete;

  /// Applies other rules to replies that are granted from now on.
  void change(const auth::permissions& may) noexcept { may_ = &may; }
  [[nodiscard]] const accounts::account_record* account() const noexcept { return needed_.account; }

  /// The connection got a message with this reply subject, and may publish to it as often and as
  /// long as the rules say. `headers`: of that message; they name the account of an importer.
  void grant(std::string_view reply, instant now, std::string_view headers = {});
  /// returns: whether it may be published now, which uses up one time.
  [[nodiscard]] bool use(std::string_view reply, instant now);

 private:
  [[nodiscard]] reply_holder holder_for(std::string_view headers);

  reply_store& store_;
  const auth::permissions* may_;
  reply_holder needed_;
  /// No response uses up the permit for a subject that the allow list has too. It matters only if a
  /// reload changes that list, so only the latest ones are kept.
  reply_holder spare_;
  /// Sorted hashes of the importers. Each is a holder, so its flood displaces only its own permits.
  std::vector<std::uint16_t> importers_;
};

}  // namespace wirebird::broker
