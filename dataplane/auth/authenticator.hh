#pragma once

#include "dataplane/auth/distinguished_name.hh"
#include "dataplane/auth/login.hh"
#include "dataplane/auth/proven_passwords.hh"
#include "dataplane/auth/user_mapping.hh"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace wirebird::auth {

/// Judges logins by the rules of one configuration: which user a client is, or none.
///
/// The only place that decides this. The rules do not change, so any thread may ask at any time. An
/// answer may take as long as bcrypt takes, so workers call only judge_again().
class authenticator {
 public:
  /// `generation`: of the configuration that the rules are from. requires: some listener has
  /// logins.
  authenticator(std::shared_ptr<const rules>, std::uint64_t generation);

  [[nodiscard]] login_answer judge(const login_question&) const;
  /// The same answer where it needs no bcrypt: microseconds. Nothing: judge() computes a hash.
  [[nodiscard]] std::optional<login_answer> judge_at_once(const login_question&) const;
  /// For a login that an earlier configuration has accepted as `before`, which may be null. It
  /// computes no hash, so a hash has to be unchanged. returns: the user; null if it is refused.
  [[nodiscard]] std::shared_ptr<const user> judge_again(const login_question&,
                                                        const user* before) const;
  /// The cost of the hash that judge() computes, from 4 on: 2^cost rounds. 0: none.
  [[nodiscard]] unsigned bcrypt_cost(const login_question&) const;
  /// Whether a user token or an auth callout decides, so that judge() need not be asked.
  [[nodiscard]] bool delegates(const login_question&) const;
  /// Whether an auth callout decides in place of this answer of judge().
  [[nodiscard]] bool delegates(const login_question&, const login_answer&) const;
  /// returns: the trusted proxy that has signed the nonce; null if none has.
  [[nodiscard]] proxy_pointer signing_proxy(const login_question&) const;
  /// returns: why the rules about proxies refuse the login, whatever a token or a callout says.
  [[nodiscard]] std::optional<std::string_view> proxy_refusal(const login_question&,
                                                              bool is_proxied) const;
  /// returns: the `no_auth_user` that stands in for missing credentials; null if none does.
  [[nodiscard]] const user* guest_for(const login_question&) const;
  [[nodiscard]] const rules& configured() const noexcept { return *rules_; }
  [[nodiscard]] std::uint64_t generation() const noexcept { return generation_; }
  /// From the greeting to the answer.
  [[nodiscard]] duration login_time(connection_kind) const noexcept;
  /// Maps each user of `before`, and of this one, whose clients need no other login: the name or
  /// key, the password or token and the kinds of connections are the same. `before` is null where
  /// no client had to log in. Clients that came by `no_auth_user` are not covered: they have no
  /// credentials.
  [[nodiscard]] user_mapping map_users(const std::shared_ptr<const authenticator>& before) const;

 private:
  /// The part of a judgement that needs no bcrypt.
  struct finding {
    const auth::user* user = nullptr;  ///< null: refused, also when the hash fits
    const secret* hash = nullptr;      ///< to compute before the answer; null: there is an answer
    const secret* said = nullptr;      ///< what to compute it of
    std::string_view reason{};         ///< of a refusal that an option would prevent
    bool is_guest = false;             ///< the client has no credentials
  };
  /// returns: the one with the users of this listener.
  [[nodiscard]] const authenticator& deciding(const login_question& asked) const noexcept {
    return asked.listener == listener_kind::leaf && of_leaves_ != nullptr ? *of_leaves_ : *this;
  }
  void map_users(const authenticator* before, user_mapping& successors) const;
  [[nodiscard]] finding look_at(const login_question&) const;
  [[nodiscard]] bool may_call_out(const login_question&, const user* found) const;
  [[nodiscard]] std::optional<std::string_view> refusal_without_proxy(const login_question&,
                                                                      const user*) const;
  [[nodiscard]] finding client_of(const login_question&) const;
  [[nodiscard]] finding by_credentials(const login_question&) const;
  [[nodiscard]] finding without_credentials(const login_question&) const;
  [[nodiscard]] finding by_password(const user&, const login_question&) const;
  [[nodiscard]] finding own_login(const listener_logins&, const login_question&) const;
  [[nodiscard]] const user* signer_of(const login_question&) const;
  [[nodiscard]] const user* holder_of(const certified_names&, connection_kind) const;
  [[nodiscard]] finding certified(const login_question&) const;
  [[nodiscard]] finding named(const login_question&) const;
  [[nodiscard]] finding compare(const user&, const secret& kept, const secret& said) const;
  [[nodiscard]] login_answer answer(const login_question&, const finding&) const;
  /// returns: the user with that name or that key; null: there is none.
  [[nodiscard]] const user* namesake(const user&) const;
  [[nodiscard]] std::shared_ptr<const user> kept(const user*) const;

  std::shared_ptr<const rules> rules_;
  std::uint64_t generation_;
  std::unordered_map<std::string_view, const user*> by_name_;  ///< with passwords
  std::unordered_map<std::string_view, const user*> by_key_;   ///< by the nkey's text
  std::multimap<name_attributes, const user*> by_subject_;  ///< whose name is a distinguished one
  const user* anonymous_ = nullptr;                         ///< clients without credentials
  const user* websocket_anonymous_ = nullptr;               ///< the same over WebSocket
  const user* mqtt_anonymous_ = nullptr;                    ///< the same over MQTT
  std::shared_ptr<const user> token_holder_;  ///< clients with the token, or without credentials
  const user* local_user_ = nullptr;
  secret usual_hash_;  ///< of the cost that most users have; empty: no password is a hash
  mutable proven_passwords proven_;
  std::unique_ptr<const authenticator> of_leaves_;  ///< null: they have no users of their own
};

}  // namespace wirebird::auth
