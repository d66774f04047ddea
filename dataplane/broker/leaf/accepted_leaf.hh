#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/broker/leaf/leaf_session.hh"
#include "dataplane/broker/login/logins.hh"
#include "dataplane/broker/login/token_watch.hh"
#include "dataplane/broker/replies/reply_permits.hh"

#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// A leaf connection that the peer has dialled. Its worker alone decides about it, so thousands can
/// connect at once, also while wirebird-control is down.
///
///     INFO sent --CONNECT--> login --verdict--> second INFO sent, joined
///
/// Before the login the peer can send one CONNECT, and in front of it one INFO if compression is
/// offered.
class accepted_leaf final : public leaf_session, private login_party {
 public:
  accepted_leaf(leaves&, const collaborators&, links&, stream::connection&, instant now);
  ~accepted_leaf() override;

  /// Sends INFO. returns: false when there is no memory for it.
  [[nodiscard]] bool greet(instant now);
  /// The URLs of the cluster's listeners have changed.
  void announce_urls();
  /// Two connections of one leaf node between the same accounts have equal ones; empty: unknown.
  [[nodiscard]] const std::string& duplicate_key() const noexcept { return duplicate_key_; }
  void close_as_duplicate(instant now);
  /// Closes it if its account has more leaf nodes than it may have.
  void close_if_surplus(instant now);

  [[nodiscard]] login_party* party() noexcept override { return this; }
  [[nodiscard]] session_summary describe() const noexcept override;
  void review(const auth::user_mapping* successors, instant now) override;

 private:
  // link_session.
  [[nodiscard]] const auth::flow_rules* flow_rules_of_user() const noexcept override {
    return user_ == nullptr ? nullptr : &user_->flow;
  }
  [[nodiscard]] bool may_begin(char first, instant now) override;
  void on_connect(std::string_view json, instant now) override;
  void on_info(std::string_view json, instant now) override;
  void on_closed(std::string_view reason) override;
  [[nodiscard]] std::size_t interest_lines_max() const override;
  void on_subscribe(const protocol::route_subscribe_op&, instant now) override;
  void publish(publication&, std::string_view queues, instant now) override;

  // accepted_leaf_login.cc
  [[nodiscard]] pending_login* pending() noexcept override { return pending_.get(); }
  [[nodiscard]] const login_rules& rules_of_login() const noexcept override;
  [[nodiscard]] const stream::tls_facts* tls_of_login() const noexcept override;
  void complete(auth::login_question&) const override;
  void on_verdict(const auth::login_answer&, instant now) override;
  void refuse_login(instant now) override;
  void expect_login(instant now);
  /// returns: the account of this user's leaf nodes; null if it does not exist. `user`: may be
  /// null.
  [[nodiscard]] account_state* account_for(const auth::user* user);
  /// Keeps the connection under another version of its user, or closes it.
  void follow(std::shared_ptr<const auth::user>, instant now);
  /// Applies the user's token, after the login and when the account has changed.
  void follow_token(instant now);
  void admit(account_state&, instant now);

  /// returns: the limit of the account or the user; SIZE_MAX if there is none.
  [[nodiscard]] std::size_t subscriptions_max() const;
  [[nodiscard]] protocol::leaf_info own_info() const;
  [[nodiscard]] std::string greeting() const;
  /// returns: the error for a peer that must not connect, whatever its login; empty if it may.
  [[nodiscard]] std::string objection_to(const protocol::leaf_connect&) const;
  [[nodiscard]] std::uint32_t max_payload() const noexcept {
    return (token_ != nullptr ? token_->limits() : only_account()->limits).max_payload;
  }

  std::unique_ptr<pending_login> pending_;        ///< until there is a verdict
  std::unique_ptr<protocol::leaf_connect> said_;  ///< from CONNECT until it has joined
  std::shared_ptr<const auth::user> user_;        ///< null: it needed no login
  auth::proxy_pointer proxy_;                     ///< that has signed the connection; may be null
  std::unique_ptr<reply_permits> replies_;        ///< with `allow_responses`
  std::unique_ptr<token_watch> token_;            ///< null: its user has no token
  auth::slot_pointer slot_;
  std::string duplicate_key_;
  bool is_counted_ = false;  ///< against the limit of its account
};

}  // namespace wirebird::broker
