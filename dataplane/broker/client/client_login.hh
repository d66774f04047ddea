#pragma once

#include "dataplane/auth/login.hh"
#include "dataplane/auth/permission.hh"
#include "dataplane/auth/user_mapping.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/login/logins.hh"
#include "dataplane/broker/login/token_watch.hh"
#include "dataplane/broker/message/publication.hh"
#include "dataplane/broker/replies/reply_permits.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/stream/scheduler.hh"
#include "protocol/connect_options.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

class client_session;
class event_sink;
struct review_tag;

/// The login of one client and the permissions that follow from it. Exists only where a login is,
/// or was, required. Lives in its session.
class client_login final : public login_party, public list_hook<review_tag> {
 public:
  explicit client_login(client_session& owner) noexcept : owner_(owner), review_(*this) {}

  /// The client has the login timeout to send CONNECT.
  void expect(instant now);
  [[nodiscard]] bool is_pending() const noexcept { return pending_ != nullptr; }
  /// returns: whether an operation that begins with this byte may come before the login. If not,
  /// the client is judged without a CONNECT, or refused.
  [[nodiscard]] bool may_begin(char first, instant now);
  /// Has the client judged; it reads nothing until then.
  void ask(bool said_connect, instant now);
  /// The client is closed.
  void cancel() noexcept;
  /// The client no longer counts against the connection limit of its user.
  void release_slot() noexcept { slot_.reset(); }

  // login_party.
  [[nodiscard]] pending_login* pending() noexcept override { return pending_.get(); }
  [[nodiscard]] const login_rules& rules_of_login() const noexcept override;
  [[nodiscard]] const stream::tls_facts* tls_of_login() const noexcept override;
  void complete(auth::login_question&) const override;
  void on_verdict(const auth::login_answer&, instant now) override;
  void refuse_login(instant now) override;

  /// returns: null before the login.
  [[nodiscard]] const auth::user* user() const noexcept { return user_.get(); }
  [[nodiscard]] std::shared_ptr<const auth::user> shared_user() const noexcept { return user_; }
  /// returns: an empty text unless a trusted proxy has signed the connection.
  [[nodiscard]] std::string_view proxy_key() const noexcept {
    return proxy_ == nullptr ? std::string_view() : proxy_->text;
  }
  /// returns: null unless the user has a token.
  [[nodiscard]] const token_watch* token() const noexcept { return token_.get(); }
  /// May reduce the item to its first message. requires: the client has permissions, and
  /// publication::match() was called.
  [[nodiscard]] bool may_publish(publication&, instant now);

  /// Whether a cached verdict permits this client to publish to the subject. `cached` may be null.
  [[nodiscard]] bool is_permitted_in(const permitting_rules* cached) const noexcept {
    const std::uint64_t id = publish_rules_id_;
    return cached != nullptr && id != 0 && (cached->front() == id || cached->back() == id);
  }

  // After a reload.
  /// returns: false when the client has to log in again.
  [[nodiscard]] bool follow(const auth::user_mapping&, instant now);
  /// Applies the user's token, if any, in the present account. returns: false if that has closed
  /// the client.
  [[nodiscard]] bool follow_token(instant now);
  /// Has the subscriptions checked if the stream imports of the account have changed.
  void follow_imports();
  /// Checks all subscriptions against the permissions, the imports and the policy, in steps.
  void begin_review();
  /// A subscription has gone, so the check of subscriptions begins again.
  void restart_review() noexcept { review_cursor_ = 0; }

 private:
  friend class invariant_checks;

  /// Checks the subscriptions against new permissions. The client reads nothing meanwhile.
  void review_step(instant now);
  /// returns: whether all subscriptions were checked.
  [[nodiscard]] bool review_some(instant now);
  void on_reviewed(instant now);
  /// requires: user() is not null.
  [[nodiscard]] bool has_credentials() const noexcept;
  void set_user(std::shared_ptr<const auth::user>, bool same_permissions);
  void revoke(subscription&, instant now);

  client_session& owner_;
  std::unique_ptr<pending_login> pending_;  ///< until there is a verdict
  std::shared_ptr<const auth::user> user_;
  auth::proxy_pointer proxy_;               ///< that has signed the connection; may be null
  std::unique_ptr<reply_permits> replies_;  ///< with `allow_responses`
  std::unique_ptr<token_watch> token_;
  auth::slot_pointer slot_;
  stream::job<client_login, &client_login::review_step> review_{*this};
  std::size_t review_cursor_ = 0;
  std::uint64_t publish_rules_id_ = 0;  ///< see permitting_rules; 0: not computed yet
  std::uint32_t streams_version_ = 0;  ///< of the account, when its subscriptions were last checked
  bool said_connect_ = false;  ///< the pending login is judged by its CONNECT, not for sending none
};

/// returns: whether a client with these permissions may subscribe; `may`: null allows everything.
[[nodiscard]] auth::subscribe_verdict may_subscribe(const auth::permissions* may,
                                                    std::string_view subject,
                                                    std::string_view queue) noexcept;

/// Warns once for each account of a token with auth::misplaces_literal_token(). The reader of the
/// configuration warns of the other users.
void warn_of_token_rules(const auth::user&, bool is_link, const account_state&, event_sink&);

/// returns: the name that a client logged in with, or the one that it claims; never a secret key.
/// Either may be null.
[[nodiscard]] std::string_view claimed_name(const client_login*,
                                            const protocol::connect_options*) noexcept;

/// returns: the user as the log names it. May be null.
[[nodiscard]] std::string user_text(const client_login*);

}  // namespace wirebird::broker
