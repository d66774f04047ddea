#pragma once

#include "dataplane/auth/login.hh"

#include <memory>

namespace wirebird::agent {

class auth_queue;

/// A login that waits for the hash of its password, or for a login_delegate.
struct hashed_login {
  std::unique_ptr<auth::login_question> question;
  auth_queue* window = nullptr;  ///< for the answer
};

}  // namespace wirebird::agent
