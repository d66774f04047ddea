#include "dataplane/broker/flow/memory/interest_charges.hh"

#include "dataplane/broker/flow/flow_control.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

bool interest_charges::admits(const account_state& account, std::string_view subject,
                              std::string_view queue) {
  const std::size_t held = flow_.tenants.charged_heap_bytes(account);
  if (held == 0 || flow_.heap.may_take(held, subscription_bytes(subject, queue, {}, copies_)))
    return true;
  flow_.counts.route_interest_refused.add();
  if (!std::exchange(by_account_[account.id].is_reported, true))
    flow_.events.on_notice("Account " + std::string(account.name) +
                           " has used its share of the heap: further subscriptions on other "
                           "servers get no messages from this server");
  return false;
}

bool interest_charges::admits_unknown(std::size_t entries, std::string_view subject,
                                      std::string_view queue) noexcept {
  const std::size_t each = subscription_bytes(subject, queue, {}, {});
  if (flow_.heap.may_take(entries * each, each)) return true;
  flow_.counts.route_interest_refused.add();
  return false;
}

void interest_charges::on_change(const account_state& account, std::string_view subject,
                                 std::string_view queue, bool is_added) {
  const std::size_t bytes = subscription_bytes(subject, queue, {}, copies_);
  heap_charge& charge = by_account_[account.id].charge;
  charge.set(account.record, is_added ? charge.bytes() + bytes : charge.bytes() - bytes);
}

}  // namespace wirebird::broker
