#include "control/server/login/refusal_pace.hh"

#include <algorithm>

namespace wirebird::agent {

duration refusal_pace::on_refused(const ip_address& address, duration took, instant now) {
  debt& owes = debt_of(address, now);
  const instant most = now + free_of_delay + delay_max;
  owes.paid_at = std::min(std::max(owes.paid_at, now) + std::max(took * price, price_min), most);
  return std::max(owes.paid_at - now - free_of_delay, duration::zero());
}

void refusal_pace::on_accepted(const ip_address& address, instant now) noexcept {
  const auto known = std::ranges::find(debts_, address, &debt::address);
  if (known != debts_.end() && known->paid_at > now) known->paid_at -= (known->paid_at - now) / 2;
}

refusal_pace::debt& refusal_pace::debt_of(const ip_address& address, instant now) {
  const auto known = std::ranges::find(debts_, address, &debt::address);
  if (known != debts_.end()) return *known;
  if (debts_.size() < addresses_max) return debts_.emplace_back(debt{address, now});
  debt& smallest = *std::ranges::min_element(debts_, {}, &debt::paid_at);
  smallest = {address, now};
  return smallest;
}

}  // namespace wirebird::agent
