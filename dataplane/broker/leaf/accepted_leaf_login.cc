// The login of a leaf node, and what a reload changes for it.
#include "dataplane/broker/client/quoted.hh"
#include "dataplane/broker/leaf/accepted_leaf.hh"
#include "dataplane/stream/tls_facts.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

void accepted_leaf::expect_login(instant now) {
  pending_ = std::make_unique<pending_login>(static_cast<login_party&>(*this));
  state_.timers.arm(*pending_, now + rules().login.timeout);
}

auth::login_question accepted_leaf::question() const {
  auth::login_question asked;
  asked.client = id();
  asked.listener = auth::listener_kind::leaf;
  asked.kind = terms_.is_websocket ? auth::leafnode_websocket : auth::leafnode;
  asked.from = remote().address;
  asked.expires = pending_->deadline();
  asked.nonce = server_.logins.nonce_of(id());
  if (const stream::tls_facts* const tls = connection_->tls(); tls != nullptr && tls->peer)
    asked.certificate = {tls->peer->names(), tls->peer->subject};
  if (said_ == nullptr) return asked;
  asked.said.user = said_->user;
  asked.said.password = auth::secret(said_->pass);
  // Before 2.10 a token in the URL arrives as a user without a password.
  asked.said.token = auth::secret(
      said_->auth_token.empty() && said_->pass.empty() ? said_->user : said_->auth_token);
  asked.said.nkey = said_->nkey;
  asked.said.signature = said_->sig;
  asked.said.jwt = auth::secret(said_->jwt);
  asked.details.name = said_->name;
  asked.details.version = said_->version;
  if (const stream::tls_facts* const tls = connection_->tls()) {
    asked.details.tls_version = tls->version;
    asked.details.tls_cipher = tls->suite;
    if (tls->peer != nullptr) asked.details.certificates = tls->peer->chain;
  }
  return asked;
}

void accepted_leaf::ask_again() {
  server_.logins.ask(*pending_);
}

account_state* accepted_leaf::account_for(const auth::user* user) {
  account_state* const account = state_.tenants.find(
      user == nullptr || user->account.empty() ? rules().account : user->account);
  return account != nullptr && account->defined != nullptr ? account : nullptr;
}

void accepted_leaf::on_verdict(const auth::login_answer& answer, instant now) {
  const bool has_user = answer.outcome == auth::verdict::accepted && answer.user != nullptr;
  account_state* const account = has_user ? account_for(answer.user.get()) : nullptr;
  pending_->refusal = has_user ? token_watch::refusal_of(*answer.user, account) : answer.reason;
  if (account == nullptr || !pending_->refusal.empty()) {
    pending_->is_refused = true;
    if (answer.delay > duration::zero()) return state_.timers.arm(*pending_, now + answer.delay);
    return refuse_login(now);
  }
  if (is_registered()) {
    pending_.reset();
    return follow(answer.user, now);
  }
  user_ = answer.user;
  admit(*account, now);
  if (is_open() && user_->token != nullptr) follow_token(now);
  resume(pause_reason::verdict, now);
}

void accepted_leaf::refuse_login(instant now) {
  state_.counts.authorization_violations.add();
  const bool is_named = said_ != nullptr && !said_->user.empty() && !said_->pass.empty();
  const std::string why =
      pending_ == nullptr || pending_->refusal.empty() ? "" : ": " + pending_->refusal;
  close_with("-ERR 'Authorization Violation'\r\n",
             "authentication error" + (is_named ? " - User " + quoted(said_->user) : "") + why,
             close_reason::authentication_failure, now);
}

void accepted_leaf::on_timeout(instant now) {
  pending_login& waiting = *pending_;
  if (waiting.is_refused) return refuse_login(now);
  // As for clients: the time begins after the TLS handshake, and again after a stall.
  if (const stream::tls_facts* const tls = connection_->tls()) {
    const instant due = std::min(tls->ready_at, now) + rules().login.timeout;
    if (due > now) return state_.timers.arm(waiting, due);
  }
  if (state_.stalls.was_stalled_at(waiting.deadline()) &&
      !std::exchange(waiting.was_held_up, true)) {
    state_.timers.arm(waiting, now + rules().login.timeout);
    if (waiting.attempt != 0 && !waiting.list_hook<login_tag>::is_linked()) ask_again();
    return;
  }
  state_.counts.login_timeouts.add();
  close_with("-ERR 'Authentication Timeout'\r\n", "Authentication Timeout",
             close_reason::authentication_timeout, now);
}

/// The peer learns its permissions only in the handshake, so it connects again for new ones.
void accepted_leaf::follow(std::shared_ptr<const auth::user> user, instant now) {
  if (account_for(user.get()) != only_account()) return close_for({}, "Account Changed", now);
  const std::optional<auth::permissions> none;
  if ((user == nullptr ? none : user->may) != (user_ == nullptr ? none : user_->may))
    return close_for({}, "Permissions Changed", now);
  user_ = std::move(user);
}

void accepted_leaf::follow_token(instant now) {
  if (token_ == nullptr) token_ = std::make_unique<token_watch>(state_, *this);
  if (auto user = token_->follow(user_, *only_account(), 0, now)) follow(std::move(user), now);
}

void accepted_leaf::review(const auth::user_mapping* successors, instant now) {
  if (!is_open() || !is_registered()) return;
  if (token_ != nullptr) return follow_token(now);
  if (only_account()->defined == nullptr) return close_for({}, "Account Removed", now);
  if (successors == nullptr || pending_ != nullptr) return;
  if (!rules().login.required) return follow(nullptr, now);
  const auto* const successor = user_ == nullptr ? nullptr : successors->find_successor(*user_);
  if (successor != nullptr && successor->user != nullptr) return follow(successor->user, now);
  // Its secrets are not kept, so only its certificate can still name a user.
  expect_login(now);
  ask_again();
}

}  // namespace wirebird::broker
