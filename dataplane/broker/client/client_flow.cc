// The rate limit and the slow-consumer policy of a client, which follow from its user and account.
#include "dataplane/broker/client/client_session.hh"

namespace wirebird::broker {

void client_session::apply_flow_rules(instant now) {
  if (!is_open() || !is_member_) return;
  const auth::flow_rules none;
  const auth::user* const user = login_ == nullptr ? nullptr : login_->user();
  const auth::flow_rules& of_user = user == nullptr ? none : user->flow;
  const auth::flow_rules& of_account =
      account().defined == nullptr ? none : account().defined->flow;
  auth::slow_consumer_rule usual;
  if (flow_.rules.no_fast_producer_stall)
    usual = {.policy = protocol::slow_consumer_policy::drop_newest, .has_write_deadline = true};
  const auto rule = of_user.slow_consumer.value_or(of_account.slow_consumer.value_or(usual));
  if ((has_policy() || rule.policy != policy()) && set_policy(rule, with_.interest, now))
    rejoin_tables();
  const bool is_limited = of_user.rate.is_set() || of_account.rate.is_set();
  if (is_limited && limiter_ == nullptr) limiter_ = std::make_unique<rate_limiter>(*this, traffic_);
  if (limiter_ != nullptr) limiter_->set_limits(of_user.rate, of_account.rate, now);
  if (!is_limited) limiter_.reset();
}

void client_session::rejoin_tables() {
  // A client has no interval until its review, which may wait for those of many other clients.
  constexpr std::size_t rejoined_at_once_max = 256;
  if (login_ != nullptr && subscriptions_.size() > rejoined_at_once_max)
    return login_->begin_review();
  subscriptions_.index().for_each(
      [this](subscription& one) { subscriptions_.follow_imports(one); });
}

void client_session::on_dropped(instant now) {
  if (drop_reports_ == nullptr)
    drop_reports_ = std::make_unique<drop_reports>(*this, with_.advisories);
  drop_reports_->on_dropped(now);
}

const auth::flow_rules* client_session::flow_rules_of_user() const noexcept {
  return login_ == nullptr || login_->user() == nullptr ? nullptr : &login_->user()->flow;
}

void client_session::report_stall(const publisher_stall& stall, instant now) {
  if (terms_.is_control) return;
  subscriber::report_stall(stall, now);
  with_.advisories.post_stall(summary(), stall, now);
}

void client_session::end_flow_rules(instant now) {
  if (limiter_ != nullptr) limiter_->disarm();
  if (drop_reports_ == nullptr) return;
  drop_reports_->report(now);
  drop_reports_.reset();
}

flow_summary client_session::describe_flow() const noexcept {
  flow_summary summary{.policy = policy(), .dropped = dropped(), .totals = totals_of_policy()};
  if (limiter_ != nullptr) limiter_->describe(summary);
  return summary;
}

}  // namespace wirebird::broker
