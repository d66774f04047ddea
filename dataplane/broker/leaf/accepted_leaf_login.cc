// The login of a leaf node, and what a reload changes for it.
#include "dataplane/broker/leaf/accepted_leaf.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/stream/tls_facts.hh"

#include <utility>

namespace wirebird::broker {

void accepted_leaf::expect_login(instant now) {
  pending_ =
      std::make_unique<pending_login>(static_cast<login_party&>(*this), *this, server_.logins, now);
}

const login_rules& accepted_leaf::rules_of_login() const noexcept {
  const bool needs_login_of_port = terms_.is_websocket && !rules().login.required;
  return needs_login_of_port && flow_.rules.websocket_login.required ? flow_.rules.websocket_login
                                                                     : rules().login;
}

const stream::tls_facts* accepted_leaf::tls_of_login() const noexcept {
  return connection_->tls();
}

void accepted_leaf::complete(auth::login_question& asked) const {
  asked.listener = auth::listener_kind::leaf;
  asked.kind = terms_.is_websocket ? auth::leafnode_websocket : auth::leafnode;
  asked.nonce = server_.logins.nonce_of(id());
  asked.slot = slot_;
  asked.is_review = is_registered();
  if (said_ == nullptr) return;
  add_credentials(asked, *said_);
  // Before 2.10 a token in the URL arrives as a user without a password.
  if (said_->auth_token.empty() && said_->pass.empty())
    asked.said.token = auth::secret(said_->user);
  asked.details.name = said_->name;
  asked.details.version = said_->version;
  add_tls_details(asked, tls_of_login());
}

account_state* accepted_leaf::account_for(const auth::user* user) {
  account_state* const account = flow_.tenants.find(
      user == nullptr || user->account.empty() ? rules().account : user->account);
  return account != nullptr && account->defined != nullptr ? account : nullptr;
}

void accepted_leaf::on_verdict(const auth::login_answer& answer, instant now) {
  account_state* const account = answer.user == nullptr ? nullptr : account_for(answer.user.get());
  if (!pending_->admits(answer, account)) return pending_->refuse(answer.delay, now);
  if (answer.exceeds_limit) return refuse_for_user_limit(*this, answer, now);
  slot_ = answer.slot;
  if (is_registered()) {
    pending_.reset();
    return follow(answer.user, now);
  }
  user_ = answer.user;
  proxy_ = answer.proxy;
  admit(*account, now);
  if (is_open() && user_->token != nullptr) follow_token(now);
  resume(pause_reason::verdict, now);
}

void accepted_leaf::refuse_login(instant now) {
  flow_.counts.authorization_violations.add();
  const bool is_named = said_ != nullptr && !said_->user.empty() && !said_->pass.empty();
  const std::string why =
      pending_ == nullptr || pending_->refusal().empty() ? "" : ": " + pending_->refusal();
  close_with("-ERR 'Authorization Violation'\r\n",
             "authentication error" + (is_named ? " - User " + quoted(said_->user) : "") + why,
             close_reason::authentication_failure, now);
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
  if (token_ == nullptr) token_ = std::make_unique<token_watch>(*this);
  if (auto user = token_->follow(user_, *only_account(), 0, now)) follow(std::move(user), now);
}

void accepted_leaf::review(const auth::user_mapping* successors, instant now) {
  follow_compression(rules().compression, now);
  if (is_open() && successors != nullptr &&
      (successors->distrusts(proxy_, token_ != nullptr) || successors->is_unpinned(user_.get())))
    return refuse_login(now);
  if (!is_open() || !is_registered()) return;
  if (token_ != nullptr) return follow_token(now);
  if (only_account()->defined == nullptr) return close_for({}, "Account Removed", now);
  if (successors == nullptr || pending_ != nullptr) return;
  if (!rules_of_login().required) return follow(nullptr, now);
  const auto* const successor = user_ == nullptr ? nullptr : successors->find_successor(*user_);
  if (successor != nullptr && successor->user != nullptr) return follow(successor->user, now);
  // Its secrets are not kept, so only its certificate can still name a user.
  expect_login(now);
  pending_->ask(now);
}

}  // namespace wirebird::broker
