// What a new configuration changes for a client that is connected.
#include "dataplane/auth/proxy_refusals.hh"
#include "dataplane/broker/client/client_login.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/broker/message/hidden_events.hh"
#include "dataplane/broker/subjects/account.hh"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::broker {

void client_session::review(const auth::user_mapping* successors, instant now) {
  if (!is_open() || (login_ != nullptr && !login_->follow_token(now))) return;
  if (account().defined == nullptr) return close(close_reason::client_closed, now);
  apply_limits();
  apply_flow_rules(now);
  if (!is_open()) return;  // its peer had ended, and only the rate limit kept it
  if (login_ != nullptr) login_->follow_imports();
  if (successors == nullptr || !with_.host.login_of(*this).required) return;
  if (is_before_login()) return;  // logins.hh asks again if another configuration has judged it
  if (login_ != nullptr && login_->follow(*successors, now)) return;
  const bool has_done_nothing =
      connect_ == nullptr && login_ == nullptr && input_.is_idle() && subscriptions_.size() == 0;
  if (login_ == nullptr) login_ = std::make_unique<client_login>(*this);
  if (has_done_nothing)
    login_->expect(now);
  else
    login_->ask(false, now);
}

bool client_login::follow_token(instant now) {
  if (user_ == nullptr || (user_->token == nullptr && token_ == nullptr)) return true;
  const std::uint32_t payload_before = owner_.limits().max_payload;
  if (user_->token == nullptr) {
    token_.reset();  // a second CONNECT has made it a user of the configuration
  } else {
    if (token_ == nullptr) token_ = std::make_unique<token_watch>(owner_);
    auto user = token_->follow(user_, owner_.account(), owner_.subscriptions_.size(), now);
    if (user == nullptr) return false;
    if (user != user_) set_user(std::move(user), false);
  }
  owner_.apply_limits();
  if (owner_.limits().max_payload != payload_before) {
    owner_.info_known_ = static_cast<std::uint16_t>(owner_.with_.host.info_number - 1);
    owner_.tell_info(now);
  }
  return owner_.is_open();
}

bool client_login::follow(const auth::user_mapping& successors, instant now) {
  if (successors.distrusts(proxy_, token_ != nullptr)) {
    owner_.refuse_login(
        now, proxy_ == nullptr ? auth::missing_proxy_refusal : auth::untrusted_proxy_refusal);
    return true;
  }
  if (successors.is_unpinned(user_.get())) {
    owner_.refuse_login(now, "The account is not listed in resolver_pinned_accounts");
    return true;
  }
  if (token_ != nullptr) return true;  // the configuration has not decided this login
  const auto* const successor = user_ == nullptr ? nullptr : successors.find_successor(*user_);
  if (successor == nullptr) return false;
  if (successor->user == nullptr) {
    owner_.close(close_reason::client_closed, now);  // without an error, as nats-server does
    return true;
  }
  // Subscriptions of one account must not pass to the other: the next verdict decides.
  if (!has_credentials() || successor->user->account != user_->account) return false;
  set_user(successor->user, successor->same_rights);
  owner_.apply_flow_rules(now);
  return true;
}

/// A client that became `no_auth_user` has shown none; another configuration may name another user.
bool client_login::has_credentials() const noexcept {
  if (user_->key) return true;
  const protocol::connect_options* const said = owner_.connect_.get();
  return said != nullptr && !(said->user.empty() && said->pass.empty() && said->auth_token.empty());
}

void client_login::set_user(std::shared_ptr<const auth::user> user, bool same_permissions) {
  user_ = std::move(user);
  const auth::permissions* const may = user_->may ? &*user_->may : nullptr;
  owner_.terms_.may = may;
  publish_rules_id_ = 0;
  warn_of_token_rules(*user_, false, owner_.account(), owner_.flow_.events);
  accounts::account_record* const account = owner_.account().record.get();
  if (may == nullptr || !may->responses)
    replies_.reset();
  else if (replies_ != nullptr && replies_->account() == account)
    replies_->change(*may);
  else
    replies_ = std::make_unique<reply_permits>(*owner_.flow_.replies, account, *may);
  owner_.terms_.replies = replies_.get();
  if (!same_permissions) begin_review();
}

void client_login::follow_imports() {
  if (streams_version_ != owner_.account().streams_version) begin_review();
}

void client_login::begin_review() {
  streams_version_ = owner_.account().streams_version;
  if (owner_.subscriptions_.size() == 0) {
    // An MQTT client may have filters that wait for their permission.
    if (owner_.dialect_ != nullptr) owner_.dialect_->on_permissions_changed();
    return;
  }
  restart_review();
  if (!list_hook<review_tag>::is_linked()) owner_.with_.host.reviews.push_back(*this);
  owner_.flow_.tasks.wake(review_, stream::work_class::background);
  owner_.pause(pause_reason::review);
}

void client_login::review_step(instant now) {
  stream::scheduler& tasks = owner_.flow_.tasks;
  if (owner_.with_.peers.is_backed_up())
    return tasks.defer(review_, stream::work_class::background);
  if (!review_some(now)) return tasks.wake(review_, stream::work_class::background);
  list_hook<review_tag>::unlink();
  on_reviewed(now);
}

bool client_login::review_some(instant now) {
  if (!owner_.is_open()) return true;
  client_subscriptions& all = owner_.subscriptions_;
  const std::size_t start = review_cursor_;
  const std::uint32_t layout = all.index().layout();
  std::vector<subscription*> refused;
  const std::size_t end =
      all.index().visit_some(start, slots_per_step, [&](const subscription& one) {
        if (one.sid() == inbox_sid) return;
        const std::string_view queue =
            one.group == nullptr ? std::string_view() : one.group->text();
        const std::string_view subject = plain_subject(one.subject->text());
        const auto verdict = may_subscribe(owner_.terms_.may, subject, queue);
        subscription& own = *all.find(one.sid(), all.hash_of(one.sid()));
        owner_.with_.interest.set_filtered(own, verdict == auth::subscribe_verdict::filtered ||
                                                    may_match_hidden_event(owner_, subject));
        if (verdict == auth::subscribe_verdict::refused)
          refused.push_back(&own);
        else
          all.follow_imports(own);
      });
  for (subscription* const each : refused) {
    revoke(*each, now);
    if (!owner_.is_open()) return true;  // the error made it a slow consumer
  }
  // Subscriptions behind the gaps have moved into them: the same slots again.
  const bool has_moved = !refused.empty();
  review_cursor_ = !has_moved ? end : layout == all.index().layout() ? start : 0;
  return !has_moved && end == 0;
}

void client_login::revoke(subscription& refused, instant now) {
  const std::string subject = quoted(plain_subject(refused.subject->text()));
  // Client libraries find the subscription by its subject and its queue.
  const std::string queue =
      refused.group == nullptr ? "" : " using queue " + quoted(refused.group->text());
  const std::string sid = " (sid " + quoted(refused.sid()) + ")";
  owner_.retire(refused);
  owner_.note_change(owner_.with_.peers.barriers().changes());
  owner_.refuse_operation(
      owner_.flow_.counts.subscriptions_revoked,
      "Permissions Violation for Subscription to " + subject + queue + sid,
      "Removed sub " + subject + sid + " for " + user_text(this) + " - not authorized", now);
}

void client_login::on_reviewed(instant now) {
  if (owner_.dialect_ != nullptr) owner_.dialect_->on_permissions_changed();
  owner_.note_change(owner_.with_.peers.barriers().changes());
  owner_.resume(pause_reason::review, now);
}

}  // namespace wirebird::broker
