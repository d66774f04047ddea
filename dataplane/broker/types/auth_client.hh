#pragma once

#include "dataplane/auth/login.hh"

#include <optional>

namespace wirebird::broker {

/// The worker's access to the service that judges logins on other threads. Called on the worker's
/// thread; does not wait.
class auth_client {
 public:
  /// Takes the question. returns: false when there is no room for it.
  [[nodiscard]] virtual bool ask(auth::login_question&) noexcept = 0;
  /// returns: an answer to an earlier question, in any order.
  [[nodiscard]] virtual std::optional<auth::login_answer> next_answer() noexcept = 0;

 protected:
  ~auth_client() = default;
};

}  // namespace wirebird::broker
