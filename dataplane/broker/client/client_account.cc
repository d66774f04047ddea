// The membership of a client in its account, and the account's limits.
#include "dataplane/broker/client/client_session.hh"

#include <utility>

namespace wirebird::broker {

void client_session::admit(instant now) {
  if (login_ == nullptr) static_cast<void>(join(flow_.tenants.global(), now));
}

bool client_session::join(account_state& next, instant now) {
  if (is_member_ && &next == &account()) return true;
  const std::size_t charged = flow_.tenants.charged_heap_bytes(next);
  if (charged > 0 && !flow_.heap.may_take(charged, member_bytes())) {
    refuse_for_memory(now);
    return false;
  }
  if (!next.admit()) {
    refuse_for_account(now);
    return false;
  }
  if (is_announced_) {  // a further CONNECT has named a user of another account
    const close_reason reason = close_reason::client_closed;
    flow_.events.on_account_client(summary(), &reason, now);
    is_announced_ = false;
  }
  leave_account();
  terms_.account = &next;
  if (listed_ != nullptr) listed_->account.store(next.id, std::memory_order_relaxed);
  is_member_ = is_counted_in_account_ = true;
  next.record->heap_bytes.fetch_add(member_bytes(), std::memory_order_relaxed);
  ++next.clients;
  ++next.total_clients;
  if (is_counted_out_) release_connection_slots();
  apply_limits();
  apply_flow_rules(now);
  // The first INFO has told the server's limit.
  if (next.limits.max_payload != flow_.limits.max_payload)
    info_known_ = static_cast<std::uint16_t>(with_.host.info_number - 1);
  return true;
}

void client_session::announce(instant now) {
  if (is_announced_) return;
  is_announced_ = true;
  flow_.events.on_account_client(summary(), nullptr, now);
}

void client_session::leave_account() noexcept {
  if (!is_member_) return;
  account().record->heap_bytes.fetch_sub(member_bytes(), std::memory_order_relaxed);
  --account().clients;
  if (is_counted_in_account_) account().release();
}

void client_session::release_connection_slots() {
  if (!is_counted_out_) with_.ids.on_closed();
  if (is_counted_in_account_) account().release();
  if (login_ != nullptr) login_->release_slot();
  is_counted_out_ = true;
  is_counted_in_account_ = false;
  if (listed_ != nullptr) with_.host.surplus.remove(*std::exchange(listed_, nullptr));
}

void client_session::close_if_surplus(instant now) {
  if (!is_open() || !is_member_ || !account().take_surplus()) return;
  is_counted_in_account_ = false;
  refuse_for_account(now);
}

void client_session::refuse_for_account(instant now) {
  flow_.counts.account_connections_exceeded.add();
  close_with("-ERR 'maximum account active connections exceeded'\r\n",
             "maximum account active connections exceeded",
             close_reason::maximum_account_connections_exceeded, now);
}

const protocol::limits& client_session::limits() const noexcept {
  const token_watch* const token = login_ == nullptr ? nullptr : login_->token();
  return token == nullptr ? account().limits : token->limits();
}

void client_session::apply_limits() noexcept {
  const protocol::limits& own = limits();
  const protocol::limits& at_first = with_.host.limits_before_connect;
  input_.set_limits(is_connected_ || own.max_payload < at_first.max_payload ? own : at_first);
}

bool client_session::has_too_many_subscriptions() const noexcept {
  if (terms_.is_control) return false;
  const std::uint32_t of_server = flow_.rules.max_subscriptions;
  if (of_server != 0 && subscriptions_.size() >= of_server) return true;
  const token_watch* const token = login_ == nullptr ? nullptr : login_->token();
  if (token != nullptr && subscriptions_.size() >= token->subscriptions_max()) return true;
  const accounts::account* const defined = account().defined.get();
  return defined != nullptr && defined->limits.subscriptions &&
         subscriptions_.size() >= *defined->limits.subscriptions;
}

}  // namespace wirebird::broker
