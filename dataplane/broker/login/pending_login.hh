#pragma once

#include "dataplane/auth/login.hh"
#include "dataplane/base/check.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/stream/tls_facts.hh"

#include <cstdint>
#include <string>

namespace wirebird::broker {

class logins;
class pending_login;
class publisher;
struct account_state;
struct login_rules;
struct login_tag;

/// A connection that logs in: a client or a leaf node.
class login_party {
 public:
  /// returns: null unless a login is undecided.
  [[nodiscard]] virtual pending_login* pending() noexcept = 0;
  [[nodiscard]] virtual const login_rules& rules_of_login() const noexcept = 0;
  /// returns: null for a connection without TLS.
  [[nodiscard]] virtual const stream::tls_facts* tls_of_login() const noexcept = 0;
  /// Adds the kind of the connection, its nonce and the contents of its CONNECT.
  virtual void complete(auth::login_question&) const = 0;
  virtual void on_verdict(const auth::login_answer&, instant now) = 0;
  /// Sends the error and closes the connection.
  virtual void refuse_login(instant now) = 0;

 protected:
  ~login_party() = default;
};

/// A login that is not decided, with its timeouts. It exists from the greeting on, and again while
/// a second CONNECT or a reload is checked. Its party destroys it when the connection closes.
class pending_login final : private timer, public list_hook<login_tag> {
 public:
  /// Starts the login timeout.
  pending_login(login_party&, publisher& session, logins&, instant now);

  /// Asks for the verdict, which may have a timeout of its own.
  void ask(instant now);
  [[nodiscard]] auth::login_question question() const;
  /// Earlier attempts are no longer awaited. requires: `attempt` is not 0.
  void begin_attempt(std::uint32_t attempt) noexcept {
    WIREBIRD_ASSERT(attempt != 0);
    attempt_ = attempt;
  }
  [[nodiscard]] bool awaits(std::uint32_t attempt) const noexcept {
    return !is_refused_ && attempt_ == attempt;
  }
  /// returns: whether the answer admits its user to `account`, which may be null. If it does not,
  /// refusal() has the reason.
  [[nodiscard]] bool admits(const auth::login_answer&, const account_state* account);
  /// Closes the connection after the delay. Without a delay, this object is destroyed at once.
  void refuse(duration delay, instant now);
  /// The reason for the log; it may be empty.
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }

 private:
  friend class invariant_checks;

  void on_timer(instant now) override;

  login_party& party_;
  publisher& session_;
  logins& logins_;
  std::uint32_t attempt_ = 0;  ///< 0 until the first question
  bool was_held_up_ = false;   ///< the timeout has restarted after a stall, which it does once
  bool is_refused_ = false;    ///< the timer ends the delay of a refusal
  std::string refusal_;
};

/// Copies the credentials from the CONNECT of a client or a leaf node.
void add_credentials(auth::login_question& question, const auto& connect) {
  question.said.user = connect.user;
  question.said.password = auth::secret(connect.pass);
  question.said.token = auth::secret(connect.auth_token);
  question.said.nkey = connect.nkey;
  question.said.signature = connect.sig;
  question.said.proxy_signature = connect.proxy_sig;
  question.said.jwt = auth::secret(connect.jwt);
}

/// Closes a connection whose user may have no further one. requires: login_answer::exceeds_limit.
void refuse_for_user_limit(publisher& session, const auth::login_answer&, instant now);

/// Adds what a callout service learns about the TLS session. `tls` may be null.
void add_tls_details(auth::login_question&, const stream::tls_facts* tls);

}  // namespace wirebird::broker
