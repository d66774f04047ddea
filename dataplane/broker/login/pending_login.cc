#include "dataplane/broker/login/pending_login.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/login/logins.hh"
#include "dataplane/broker/login/token_watch.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

pending_login::pending_login(login_party& party, publisher& session, logins& judge, instant now)
    : party_(party), session_(session), logins_(judge) {
  session_.flow().timers.arm(*this, now + party_.rules_of_login().timeout);
}

void pending_login::ask(instant now) {
  if (const duration limit = party_.rules_of_login().verdict_timeout; limit != duration::zero())
    session_.flow().timers.arm(*this, now + limit);
  logins_.ask(*this);
}

auth::login_question pending_login::question() const {
  auth::login_question asked;
  asked.client = session_.id();
  asked.attempt = attempt_;
  asked.from = session_.remote().address;
  asked.expires = deadline();
  if (const stream::tls_facts* const tls = party_.tls_of_login(); tls != nullptr && tls->peer)
    asked.certificate = {tls->peer->names(), tls->peer->subject};
  party_.complete(asked);
  return asked;
}

bool pending_login::admits(const auth::login_answer& answer, const account_state* account) {
  const bool has_user = answer.outcome == auth::verdict::accepted && answer.user != nullptr;
  refusal_ = has_user ? token_watch::refusal_of(*answer.user, account) : answer.reason;
  return has_user && account != nullptr && account->defined != nullptr && refusal_.empty();
}

void pending_login::refuse(duration delay, instant now) {
  is_refused_ = true;
  if (delay > duration::zero())
    session_.flow().timers.arm(*this, now + delay);
  else
    party_.refuse_login(now);
}

void pending_login::on_timer(instant now) {
  if (is_refused_) return party_.refuse_login(now);
  const duration timeout = party_.rules_of_login().timeout;
  // While the server holds its clients for the storage engine, their CONNECT stays unread.
  if (session_.is_paused_for(pause_reason::engine))
    return session_.flow().timers.arm(*this, now + timeout);
  // The time begins after the TLS handshake, which has its own limit and may wait for a helper.
  if (const stream::tls_facts* const tls = party_.tls_of_login()) {
    const instant due = std::min(tls->ready_at, now) + timeout;
    if (due > now) return session_.flow().timers.arm(*this, due);
  }
  // While the worker was stalled, a CONNECT that was sent in time stayed unread, and the thread
  // that checks logins may have been stalled too: its answer is late, or there is none.
  if (session_.flow().stalls.was_stalled_at(deadline()) && !std::exchange(was_held_up_, true)) {
    session_.flow().timers.arm(*this, now + timeout);
    if (attempt_ != 0 && !list_hook<login_tag>::is_linked()) logins_.ask(*this);
    return;
  }
  session_.flow().counts.login_timeouts.add();
  session_.close_with("-ERR 'Authentication Timeout'\r\n", "Authentication Timeout",
                      close_reason::authentication_timeout, now);
}

void refuse_for_user_limit(publisher& session, const auth::login_answer& answer, instant now) {
  WIREBIRD_ASSERT(answer.exceeds_limit);
  session.flow().counts.user_connections_exceeded.add();
  session.close_with("-ERR 'maximum connections exceeded'\r\n", answer.reason,
                     close_reason::maximum_user_connections_exceeded, now);
}

void add_tls_details(auth::login_question& question, const stream::tls_facts* tls) {
  if (tls == nullptr) return;
  question.details.tls_version = tls->version;
  question.details.tls_cipher = tls->suite;
  if (tls->peer != nullptr) question.details.certificates = tls->peer->chain;
}

}  // namespace wirebird::broker
