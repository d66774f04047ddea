#include "dataplane/broker/client/client_login.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/copies/receivers.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/stream/tls_facts.hh"
#include "dataplane/stream/websocket_link.hh"
#include "protocol/credentials/nkey.hh"
#include "protocol/subject.hh"

#include <utility>

namespace wirebird::broker {

namespace {

/// The same user in two configurations.
bool is_same(const auth::user& one, const auth::user& other) noexcept {
  return one.name == other.name && one.key == other.key && one.account == other.account;
}

/// Users with equal rules get the same id, so they share cached verdicts.
std::uint64_t id_of_publish_rules(const auth::permissions& may, const siphash_key& secret) {
  std::string text = may.responses ? "responses" : "";
  if (auth::denies_some_subject(may.subscribe)) text += "denies";
  for (const auto* const rules : {&may.publish.allow, &may.publish.deny}) {
    text += '|';
    for (const auth::subject_rule& each : *rules)
      if (each.queue.empty())
        text.append(std::to_string(each.subject.size())).append(" ").append(each.subject);
      else
        text += '-';
  }
  return siphash(secret, as_bytes(text));
}

std::string_view name_of(const client_login* login) noexcept {
  const auth::user* const user = login == nullptr ? nullptr : login->user();
  return user == nullptr ? std::string_view() : user->name;
}

}  // namespace

void client_login::expect(instant now) {
  pending_ = std::make_unique<pending_login>(*this, owner_, owner_.with_.logins, now);
}

bool client_login::may_begin(char first, instant now) {
  if (first == 'C' || first == 'c') return true;  // CONNECT: no other operation begins so
  if (owner_.with_.host.login_of(owner_).without_connect)
    ask(false, now);
  else
    owner_.refuse_login(now);
  return false;
}

void client_login::ask(bool said_connect, instant now) {
  if (!is_pending()) expect(now);
  said_connect_ = said_connect;
  owner_.pause(pause_reason::verdict);
  pending_->ask(now);
}

void client_login::cancel() noexcept {
  pending_.reset();
  review_.dequeue();
  list_hook<review_tag>::unlink();
  if (token_ != nullptr) token_->cancel();
}

const login_rules& client_login::rules_of_login() const noexcept {
  return owner_.with_.host.login_of(owner_);
}

const stream::tls_facts* client_login::tls_of_login() const noexcept {
  return owner_.connection_->tls();
}

void client_login::complete(auth::login_question& asked) const {
  if (owner_.terms_.is_websocket) asked.kind = auth::websocket;
  if (owner_.terms_.is_mqtt)
    asked.kind = owner_.terms_.is_websocket ? auth::mqtt_websocket : auth::mqtt;
  if (rules_of_login().challenges) asked.nonce = owner_.with_.logins.nonce_of(owner_.id());
  asked.is_local = owner_.terms_.is_local;
  asked.slot = slot_;
  asked.is_review = owner_.is_member_ && !said_connect_;
  const protocol::connect_options* const said = owner_.connect_.get();
  if (said == nullptr) return;
  add_credentials(asked, *said);
  if (owner_.terms_.is_mqtt) asked.mqtt_id = said->name;
  if (rules_of_login().verdict_timeout == duration::zero()) return;
  asked.details = {said->name, said->lang, said->version, said->protocol, {}, {}, {}};
  add_tls_details(asked, tls_of_login());
  if (!owner_.terms_.is_mqtt) return;
  asked.details.name.clear();
  // The password may be a bearer token. It stays out of `jwt`, which monitoring shows.
  if (said->jwt.empty()) asked.said.jwt = asked.said.password;
}

void client_login::refuse_login(instant now) {
  owner_.refuse_login(now);
}

void client_login::on_verdict(const auth::login_answer& answer, instant now) {
  account_state* const account =
      answer.user == nullptr ? nullptr : owner_.flow_.tenants.find(answer.user->account);
  const bool is_accepted = pending_->admits(answer, account);
  const bool moves = is_accepted && owner_.is_member_ && account != &owner_.account();
  // A reload has put its user into another account: no error, as in nats-server.
  if (moves && !said_connect_) return owner_.close(close_reason::client_closed, now);
  const bool is_another =
      moves || (is_accepted && user_ != nullptr && !is_same(*user_, *answer.user));
  // Subscriptions that one user made must not pass to another one.
  if (!is_accepted || (is_another && owner_.subscriptions_.size() > 0))
    return pending_->refuse(answer.delay, now);
  if (answer.exceeds_limit) return refuse_for_user_limit(owner_, answer, now);
  if (!owner_.join(*account, now)) return;
  pending_.reset();
  if (!owner_.is_counted_out_) slot_ = answer.slot;
  if (owner_.terms_.is_websocket) owner_.connection_->websocket()->awaits_login = false;
  proxy_ = answer.proxy;
  if (user_ != answer.user)
    set_user(answer.user, user_ != nullptr && user_->may == answer.user->may);
  if (!follow_token(now)) return;
  owner_.apply_flow_rules(now);
  if (said_connect_) owner_.enter(now);
  owner_.resume(pause_reason::verdict, now);
}

bool client_login::may_publish(publication& next, instant now) {
  permitting_rules* const cached = owner_.with_.interest.rules_of(next.key());
  if (is_permitted_in(cached)) return true;
  const auth::permissions& may = *owner_.terms_.may;
  if (!auth::may_publish(may, next.item.subject)) {
    next.item.count = 1;  // a permitted reply may be published a limited number of times
    return replies_ != nullptr && replies_->use(next.item.subject, now);
  }
  if (cached == nullptr) return true;
  if (publish_rules_id_ == 0) publish_rules_id_ = id_of_publish_rules(may, owner_.with_.secret);
  *cached = {publish_rules_id_, cached->front()};
  return true;
}

auth::subscribe_verdict may_subscribe(const auth::permissions* may, std::string_view subject,
                                      std::string_view queue) noexcept {
  if (may == nullptr) return auth::subscribe_verdict::allowed;
  // No rule can allow an invalid subject.
  if (!protocol::is_valid_subscription(subject))
    return may->subscribe.allow.empty() ? auth::subscribe_verdict::allowed
                                        : auth::subscribe_verdict::refused;
  const auth::subscribe_verdict verdict = auth::may_subscribe(*may, subject, queue);
  const bool may_get_denied = verdict == auth::subscribe_verdict::allowed &&
                              may_match_denied_copy(may->subscribe, subject, queue);
  return may_get_denied ? auth::subscribe_verdict::filtered : verdict;
}

void warn_of_token_rules(const auth::user& user, bool is_link, const account_state& account,
                         event_sink& log) {
  if (user.token == nullptr || !user.may || !auth::misplaces_literal_token(*user.may, is_link) ||
      account.record->has_literal_token_warning.exchange(true))
    return;
  const std::string place = is_link ? "the rules for leaf nodes" : "the publish and deny rules";
  log.on_notice(auth::literal_token_warning(place + " of user " + quoted(user.name)));
}

std::string_view claimed_name(const client_login* login,
                              const protocol::connect_options* said) noexcept {
  const std::string_view name = name_of(login);
  if (!name.empty() || said == nullptr) return name;
  if (auth::read_nkey(auth::key_role::user, said->nkey)) return said->nkey;
  return said->user;
}

std::string user_text(const client_login* login) {
  const std::string_view name = name_of(login);
  if (name.empty()) return "User \"N/A\"";
  if (login->user()->key && login->token() != nullptr) return "JWT User " + quoted(name);
  return (login->user()->key ? "Nkey " : "User ") + quoted(name);
}

}  // namespace wirebird::broker
