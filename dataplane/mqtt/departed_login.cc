#include "dataplane/mqtt/departed_login.hh"

#include "dataplane/auth/authenticator.hh"
#include "dataplane/auth/callout_subject.hh"
#include "dataplane/auth/permission.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "protocol/json_reader.hh"

namespace wirebird::mqtt {

namespace {

/// returns: null unless the account has a JWT.
const auth::account_logins* token_rules_of(const broker::account_port& account) noexcept {
  return account.definition() == nullptr ? nullptr : account.definition()->logins.get();
}

bool token_permits(const mqtt_store& store, const auth::user& user, std::string_view subject) {
  const auth::user_mapping* const reload = store.service.last_reload.get();
  if (reload != nullptr && (reload->is_unpinned(&user) || reload->distrusts(nullptr, true)))
    return false;
  const auth::account_logins* const of_account = token_rules_of(store.account);
  if (of_account == nullptr) return true;
  if (auth::status_of(*user.token, *of_account) != auth::token_status::valid) return false;
  const auto defaults = auth::permissions_in(*of_account, std::nullopt);
  return !user.token->has_default_permissions || !defaults || auth::may_publish(*defaults, subject);
}

}  // namespace

departed_login::departed_login(const broker::session_port& port, const connect_packet& packet) {
  question.kind = port.is_websocket() ? auth::mqtt_websocket : auth::mqtt;
  question.said.user = packet.user;
  question.said.token = question.said.password = auth::secret(std::string(packet.password));
  const stream::tls_facts* const tls = port.tls();
  if (tls == nullptr || tls->peer == nullptr) return;
  question.certificate = {tls->peer->names(), tls->peer->subject};
  certificate.emplace().key_digest = tls->peer->key_digest;
}

bool departed_login::may_publish(const mqtt_store& store, std::string_view subject) const {
  if (const auto& admits = store.rules().admits_certificate;
      admits && !admits(certificate ? &*certificate : nullptr, question.kind))
    return false;
  const auth::user_mapping* const reload = store.service.last_reload.get();
  if (user != nullptr && user->token != nullptr) return token_permits(store, *user, subject);
  const broker::options& rules = store.worker.rules;
  const bool needs_login = rules.mqtt_login.required || (question.kind == auth::mqtt_websocket &&
                                                         rules.websocket_login.required);
  if (reload == nullptr || reload->judge == nullptr || !needs_login) return true;
  const auto present = reload->judge->judge_again(question, user.get());
  return present != nullptr && rules.account_table->id_of(present->account) == store.account.id() &&
         (!present->may || auth::may_publish(*present->may, subject));
}

instant departed_login::end(const broker::account_port& account) const noexcept {
  if (user == nullptr || user->token == nullptr) return never;
  const auth::account_logins* const of_account = token_rules_of(account);
  return std::min(user->token->instant_of(user->token->ends),
                  user->token->instant_of(of_account == nullptr ? 0 : of_account->expires));
}

std::size_t departed_login::bytes() const noexcept {
  // The password is also kept as a token.
  std::size_t sum = sizeof(*this) + question.said.user.size() +
                    2 * question.said.password.reveal().size() +
                    question.certificate.subject.size();
  for (const std::string& name : question.certificate.alternatives)
    sum += sizeof(std::string) + name.size();
  // The clients of a configured user share its permissions.
  if (user == nullptr || user->token == nullptr || !user->may) return sum;
  const auth::permissions& may = *user->may;
  for (const auto* const list :
       {&may.publish.allow, &may.publish.deny, &may.subscribe.allow, &may.subscribe.deny})
    for (const auth::subject_rule& rule : *list) sum += sizeof(rule) + rule.subject.size();
  return sum;
}

void describe_user(protocol::json_object_writer& out, const mqtt_store& store,
                   const auth::user& user) {
  if (const auth::token_login* const token = user.token.get()) {
    add_members(out, "user_key", token->key, "issued_at", token->issued_at, "signer",
                token->signer.key, "bearer", token->is_bearer, "defaults",
                token->has_default_permissions);
  } else if (store.rules().users.contains(user.name)) {
    out.add("user", user.name);
  }
}

std::shared_ptr<const auth::user> read_described_user(const mqtt_store& store,
                                                      std::string_view json) {
  using protocol::json_member;
  auto user = std::make_shared<auth::user>();
  const auto token = std::make_shared<auth::token_login>();
  const std::array wanted{json_member{"user", &user->name},
                          json_member{"user_key", &token->key},
                          json_member{"issued_at", &token->issued_at},
                          json_member{"signer", &token->signer.key},
                          json_member{"bearer", &token->is_bearer},
                          json_member{"defaults", &token->has_default_permissions}};
  if (!protocol::read_json_object(json, wanted)) return nullptr;
  user->account = store.account.name();
  if (const auth::account_logins* const of_account = token_rules_of(store.account))
    if (const auth::signing_key* const signer = of_account->find_signing_key(token->signer.key))
      token->signer = *signer;
  if (!token->key.empty()) user->token = token;
  return user;
}

bool described_user_may_publish(const mqtt_store& store, const auth::user& user,
                                std::string_view subject) {
  if (user.token != nullptr) return token_permits(store, user, subject);
  if (user.name.empty()) return true;
  const auto found = store.rules().users.find(user.name);
  return found != store.rules().users.end() &&
         store.worker.rules.account_table->id_of(found->second.account) == store.account.id() &&
         (!found->second.may || auth::may_publish(*found->second.may, subject));
}

}  // namespace wirebird::mqtt
