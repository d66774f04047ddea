#include "dataplane/auth/authenticator.hh"

#include "dataplane/auth/password.hh"
#include "dataplane/auth/proxy_refusals.hh"
#include "protocol/credentials/signature.hh"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace wirebird::auth {

namespace {

/// The same credentials are good for both, over the same kinds of connections.
bool logs_in_alike(const user& one, const user& other) {
  return one.key == other.key && one.password.reveal() == other.password.reveal() &&
         one.connection_kinds == other.connection_kinds && one.account == other.account &&
         one.requires_proxy == other.requires_proxy;
}

/// One of the cost that most users have, and the cheaper of two; empty: no password is a hash.
secret usual_hash(const rules& of) {
  std::map<unsigned, std::vector<const user*>> by_cost;
  for (const user& one : of.users)
    if (!one.key && is_bcrypt(one.password)) by_cost[cost_of_bcrypt(one.password)].push_back(&one);
  const auto usual =
      std::ranges::max_element(by_cost, {}, [](const auto& cost) { return cost.second.size(); });
  return usual == by_cost.end() ? secret() : usual->second.front()->password;
}

}  // namespace

authenticator::authenticator(std::shared_ptr<const rules> given, std::uint64_t generation)
    : rules_(std::move(given)), generation_(generation) {
  const auto holder = std::make_shared<user>();
  holder->password = rules_->token;
  holder->may = rules_->token_may;
  holder->max_connections = rules_->token_max_connections;
  token_holder_ = holder;
  for (const user& one : rules_->users) (one.key ? by_key_ : by_name_).emplace(one.name, &one);
  for (const user& one : rules_->users)
    if (name_attributes subject = read_distinguished_name(one.name); !subject.empty())
      by_subject_.emplace(std::move(subject), &one);
  usual_hash_ = usual_hash(*rules_);
  if (rules_->leaf) of_leaves_ = std::make_unique<const authenticator>(rules_->leaf, generation);
  const auto guest_named = [this](const std::string& name) -> const user* {
    for (const auto* const known : {&by_name_, &by_key_})
      if (const auto found = known->find(name); found != known->end()) return found->second;
    return nullptr;
  };
  if (!rules_->no_auth_user.empty()) anonymous_ = guest_named(rules_->no_auth_user);
  if (!rules_->local_user.empty()) local_user_ = guest_named(rules_->local_user);
  if (rules_->admits_anonymous) anonymous_ = token_holder_.get();
  const std::string& guest = rules_->over_websocket.no_auth_user;
  websocket_anonymous_ = guest.empty() ? anonymous_ : guest_named(guest);
  const std::string& mqtt_guest = rules_->over_mqtt.no_auth_user;
  mqtt_anonymous_ = mqtt_guest.empty() ? anonymous_ : guest_named(mqtt_guest);
}

duration authenticator::login_time(connection_kind kind) const noexcept {
  const listener_logins* const own = rules_->logins_of(kind);
  if (own != nullptr && own->timeout != duration::zero()) return own->timeout;
  return rules_->timeout == duration::zero() ? default_timeout : rules_->timeout;
}

authenticator::finding authenticator::look_at(const login_question& asked) const {
  finding found;
  switch (asked.listener) {
    case listener_kind::client:
    case listener_kind::leaf: found = client_of(asked); break;
    case listener_kind::route: break;
  }
  if (found.user != nullptr && (found.user->connection_kinds & asked.kind) == 0)
    found.user = nullptr;
  return found;
}

login_answer authenticator::judge(const login_question& asked) const {
  if (&deciding(asked) != this) return of_leaves_->judge(asked);
  const finding found = look_at(asked);
  if (found.hash == nullptr) return answer(asked, found);
  const bool fits = is_password(*found.hash, *found.said);
  if (!fits || found.user == nullptr) return answer(asked, {.reason = found.reason});
  proven_.add(*found.user, *found.said);
  return answer(asked, found);
}

std::optional<login_answer> authenticator::judge_at_once(const login_question& asked) const {
  if (&deciding(asked) != this) return of_leaves_->judge_at_once(asked);
  const finding found = look_at(asked);
  if (found.hash != nullptr) return std::nullopt;
  return answer(asked, found);
}

std::shared_ptr<const user> authenticator::judge_again(const login_question& asked,
                                                       const user* before) const {
  const finding found = look_at(asked);
  // The user of a listener's token has no password, and a reload cannot change that token.
  if (found.user != nullptr && found.hash != nullptr &&
      (before == nullptr || before->name != found.user->name ||
       before->password.reveal() != found.user->password.reveal()))
    return nullptr;
  return answer(asked, found).user;
}

unsigned authenticator::bcrypt_cost(const login_question& asked) const {
  const finding found = deciding(asked).look_at(asked);
  return found.hash == nullptr ? 0 : cost_of_bcrypt(*found.hash);
}

bool authenticator::delegates(const login_question& asked) const {
  if (rules_->by_tokens) return asked.listener != listener_kind::route;
  return rules_->callout && rules_->callout->allowed_accounts.empty() &&
         may_call_out(asked, look_at(asked).user);
}

bool authenticator::delegates(const login_question& asked, const login_answer& given) const {
  if (!rules_->callout || !may_call_out(asked, given.user.get())) return false;
  if (given.outcome != verdict::accepted) return given.outcome == verdict::refused;
  const std::vector<std::string>& accounts = rules_->callout->allowed_accounts;
  return accounts.empty() || given.user->account.empty() ||
         std::ranges::count(accounts, given.user->account) > 0;
}

/// The service never hears of its own users, not even of one with a wrong password.
bool authenticator::may_call_out(const login_question& asked, const user* found) const {
  // The service may rely on the certificate that every client of the TCP port has shown.
  const bool is_anonymous = asked.said.empty() && asked.said.nkey.empty();
  if (asked.is_local && rules_->local_needs_secret && local_user_ == nullptr && is_anonymous)
    return false;
  const std::string& claimed = asked.said.nkey.empty() ? asked.said.user : asked.said.nkey;
  // Clients with a token and those without credentials have no name, so no list can name them.
  const std::string& name = found != nullptr ? found->name : claimed;
  return asked.listener != listener_kind::route && rules_->callout && &deciding(asked) == this &&
         (name.empty() || std::ranges::count(rules_->callout->auth_users, name) == 0);
}

const user* authenticator::guest_for(const login_question& asked) const {
  const finding found = client_of(asked);
  return found.is_guest ? found.user : nullptr;
}

proxy_pointer authenticator::signing_proxy(const login_question& asked) const {
  if (asked.nonce.empty()) return nullptr;
  for (const proxy_pointer& each : rules_->proxies)
    if (is_signed(asked.nonce, asked.said.proxy_signature, each->key)) return each;
  return nullptr;
}

std::optional<std::string_view> authenticator::proxy_refusal(const login_question& asked,
                                                             bool is_proxied) const {
  if (is_proxied) return std::nullopt;
  // A callout may admit any name, and none is proved here, so a name can only add a requirement.
  const auto listed = [](const auto& users, const std::string& name) -> const user* {
    const auto known = users.find(name);
    return known == users.end() ? nullptr : known->second;
  };
  for (const user* const claimed :
       {client_of(asked).user, listed(by_key_, asked.said.nkey), listed(by_name_, asked.said.user)})
    if (const auto why = refusal_without_proxy(asked, claimed)) return why;
  return refusal_without_proxy(asked, nullptr);
}

std::optional<std::string_view> authenticator::refusal_without_proxy(const login_question& asked,
                                                                     const user* one) const {
  if (!asked.said.proxy_signature.empty() && !rules_->proxies.empty())
    return untrusted_proxy_refusal;
  const bool is_listed = one != nullptr && one != token_holder_.get() &&
                         one != &rules_->over_websocket.holder && one != &rules_->over_mqtt.holder;
  if (is_listed ? rules_->needs_proxy(*one) : rules_->requires_proxy) return missing_proxy_refusal;
  return std::nullopt;
}

login_answer authenticator::answer(const login_question& asked, const finding& found) const {
  login_answer made{asked.client, asked.attempt, generation_, verdict::refused, nullptr, {}};
  made.reason = found.reason;
  if (found.user == nullptr) return made;
  made.proxy = signing_proxy(asked);
  if (const auto why = refusal_without_proxy(asked, found.user); why && made.proxy == nullptr) {
    made.reason = *why;
    return made;
  }
  made.outcome = verdict::accepted;
  made.user = kept(found.user);
  return made;
}

std::shared_ptr<const user> authenticator::kept(const user* accepted) const {
  return accepted == token_holder_.get() ? token_holder_
                                         : std::shared_ptr<const user>(rules_, accepted);
}

const user* authenticator::namesake(const user& other) const {
  const auto& known = other.key ? by_key_ : by_name_;
  const auto found = known.find(other.name);
  return found == known.end() ? nullptr : found->second;
}

user_mapping authenticator::map_users(const std::shared_ptr<const authenticator>& before) const {
  user_mapping successors;
  successors.trust(rules_->proxies, rules_->requires_proxy);
  if (before != nullptr) successors.keep(before);
  map_users(before.get(), successors);
  if (of_leaves_) of_leaves_->map_users(before ? before->of_leaves_.get() : nullptr, successors);
  return successors;
}

void authenticator::map_users(const authenticator* before, user_mapping& successors) const {
  for (const user& one : rules_->users) successors.add(one, kept(&one));
  successors.add(*token_holder_, token_holder_);
  const listener_logins& own = rules_->over_websocket;
  successors.add(own.holder, kept(&own.holder));
  successors.add(rules_->over_mqtt.holder, kept(&rules_->over_mqtt.holder));
  if (before == nullptr || (rules_->requires_proxy && !before->rules_->requires_proxy)) return;
  // A reload cannot change the logins of a listener.
  successors.add(before->rules_->over_websocket.holder, kept(&own.holder));
  successors.add(before->rules_->over_mqtt.holder, kept(&rules_->over_mqtt.holder));
  // A certificate may name another user now. One that has also proved a secret may stay.
  const auto may_stay = [&](const user& one) {
    return rules_->kinds_by_certificate == before->rules_->kinds_by_certificate &&
           ((rules_->kinds_by_certificate == 0 && !rules_->local_needs_secret) || one.key ||
            !one.password.empty());
  };
  for (const user& one : before->rules_->users) {
    const user* const now = namesake(one);
    if (now == nullptr)
      successors.add_gone(one);
    else if (logs_in_alike(one, *now) && may_stay(one))
      successors.add(one, kept(now));
  }
  const secret& token = before->rules_->token;
  const bool same_token = !token.empty() && token.reveal() == rules_->token.reveal();
  if (same_token || (before->rules_->admits_anonymous && rules_->admits_anonymous))
    successors.add(*before->token_holder_, token_holder_);
}

authenticator::finding authenticator::client_of(const login_question& asked) const {
  if (!asked.is_local) return by_credentials(asked);
  const bool is_anonymous = asked.said.empty() && asked.said.nkey.empty();
  if (is_anonymous && local_user_ != nullptr) return {.user = local_user_, .is_guest = true};
  const finding found = by_credentials(asked);
  const bool is_name_alone = found.user != nullptr && found.user != token_holder_.get() &&
                             !found.user->key && found.user->password.empty();
  if (rules_->local_needs_secret && (is_anonymous || found.is_guest || is_name_alone))
    return {.reason = "A client of the Unix socket has no certificate; see unix_socket { user }"};
  return found;
}

authenticator::finding authenticator::by_credentials(const login_question& asked) const {
  const credentials& said = asked.said;
  if (const listener_logins* const own = rules_->logins_of(asked.kind);
      own != nullptr && own->has_credentials())
    return own_login(*own, asked);
  if (!by_key_.empty() && !said.nkey.empty()) return {signer_of(asked)};
  if (!rules_->users.empty()) {
    if ((rules_->kinds_by_certificate & asked.kind) != 0 && !rules_->single_user)
      return certified(asked);
    return said.empty() ? without_credentials(asked) : named(asked);
  }
  if (rules_->token.empty()) return {};
  return compare(*token_holder_, rules_->token, said.token);
}

authenticator::finding authenticator::without_credentials(const login_question& asked) const {
  // A default user of MQTT does not replace the login that the WebSocket port requires.
  if (asked.kind == mqtt_websocket && mqtt_anonymous_ != nullptr) {
    if ((rules_->kinds_by_certificate & websocket) != 0) return certified(asked);
    if (websocket_anonymous_ == nullptr || rules_->over_websocket.has_credentials())
      return {.reason = "The WebSocket port requires a login; see websocket { no_auth_user }"};
    if (rules_->over_mqtt.no_auth_user.empty())
      return {.user = websocket_anonymous_, .is_guest = true};
  }
  const bool is_websocket = asked.kind == websocket ||
                            (asked.kind == leafnode_websocket && rules_->allows_leaf_no_auth_user);
  const user* const guest = is_mqtt(asked.kind) ? mqtt_anonymous_
                            : is_websocket      ? websocket_anonymous_
                                                : anonymous_;
  // A leaf node gets all interest of its account, so by default `no_auth_user` is not for it.
  const bool needs_option = asked.listener == listener_kind::leaf && guest != token_holder_.get() &&
                            !rules_->allows_leaf_no_auth_user;
  if (guest != nullptr && !needs_option) return {.user = guest, .is_guest = true};
  finding refusal = named(asked);
  if (guest != nullptr || (asked.kind == leafnode_websocket && websocket_anonymous_ != nullptr))
    refusal.reason =
        "no_auth_user applies to leaf nodes only with leafnodes { allow_no_auth_user: true }";
  return refusal;
}

authenticator::finding authenticator::by_password(const user& one,
                                                  const login_question& asked) const {
  const secret& said = asked.said.password;
  if (!one.password.empty() || !said.empty()) return compare(one, one.password, said);
  // A device that names the listener's `no_auth_user` could also have sent no name at all.
  if (rules_->allows_users_without_password || (asked.kind == mqtt && &one == mqtt_anonymous_))
    return {&one};
  return {.reason = "The user has no password, which needs allow_users_without_password: true"};
}

authenticator::finding authenticator::own_login(const listener_logins& by,
                                                const login_question& asked) const {
  const credentials& said = asked.said;
  if (!by.token.empty()) return compare(by.holder, by.token, said.token);
  const finding found = by_password(by.holder, asked);
  return said.user == by.holder.name ? found : finding{nullptr, found.hash, found.said};
}

const user* authenticator::signer_of(const login_question& asked) const {
  const auto known = by_key_.find(asked.said.nkey);
  // Without a nonce a client could repeat the signature of another one.
  if (known == by_key_.end() || asked.nonce.empty()) return nullptr;
  const user& one = *known->second;
  const bool good = one.key && is_signed(asked.nonce, asked.said.signature, *one.key);
  return good ? &one : nullptr;
}

/// A user that may not use this kind of connection is passed over, as by nats-server.
const user* authenticator::holder_of(const certified_names& shown, connection_kind kind) const {
  const auto with_name = [this, kind](std::string_view name) -> const user* {
    const auto known = by_name_.find(name);
    if (name.empty() || known == by_name_.end()) return nullptr;
    return (known->second->connection_kinds & kind) != 0 ? known->second : nullptr;
  };
  for (const std::string& name : shown.alternatives)
    if (const user* const one = with_name(name)) return one;
  if (const user* const one = with_name(shown.subject)) return one;
  const name_attributes in_order = read_attributes_in_order(shown.subject);
  const user* reordered = nullptr;
  const auto [first, end] = by_subject_.equal_range(read_distinguished_name(shown.subject));
  for (auto each = first; each != end; ++each) {
    const user* const one = each->second;
    if ((one->connection_kinds & kind) == 0) continue;
    if (read_attributes_in_order(one->name) == in_order) return one;
    if (reordered == nullptr) reordered = one;
  }
  if (reordered != nullptr) return reordered;
  for (const std::string& name : short_forms_of(shown.subject))
    if (const user* const one = with_name(name)) return one;
  return nullptr;
}

/// The name in CONNECT does not count, but the password must be the user's: usually none.
authenticator::finding authenticator::certified(const login_question& asked) const {
  const user* const one = holder_of(asked.certificate, asked.kind);
  if (one == nullptr || (one->password.empty() && asked.said.password.empty())) return {one};
  return compare(*one, one->password, asked.said.password);
}

/// An unknown name, and a wrong guess at a clear password, take as long as a wrong guess at a
/// password that is kept as a hash, if there is any.
authenticator::finding authenticator::named(const login_question& asked) const {
  const credentials& said = asked.said;
  const auto known = by_name_.find(said.user);
  const user* const one = known == by_name_.end() || said.user.empty() ? nullptr : known->second;
  const bool has_no_login =
      one == nullptr || (one->password.empty() && rules_->maps_certificate_to(*one));
  const finding found = has_no_login ? finding{} : by_password(*one, asked);
  if (found.user != nullptr || found.hash != nullptr || usual_hash_.empty()) return found;
  return {nullptr, &usual_hash_, &said.password, found.reason};
}

authenticator::finding authenticator::compare(const user& one, const secret& kept,
                                              const secret& said) const {
  if (!is_bcrypt(kept)) return {is_password(kept, said) ? &one : nullptr};
  if (proven_.has(one, said)) return {&one};
  return {&one, &kept, &said};
}

}  // namespace wirebird::auth
