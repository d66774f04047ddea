#include "dataplane/broker/link/interest_charges.hh"

#include "dataplane/broker/connection/output/output_context.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// With a memory limit of 96 MB, this part of a share is about 400 subscriptions.
constexpr std::size_t link_excess_divisor = 128;

}  // namespace

bool interest_charges::fits_share(const account_state& account, std::string_view subject,
                                  std::string_view queue) {
  const std::size_t held = flow_.tenants.charged_heap_bytes(account);
  if (held > 0 && !flow_.heap.may_take(held, subscription_bytes(subject, queue, {}, copies_)))
    return false;
  by_account_[account.id].excess_bytes = 0;
  return true;
}

bool interest_charges::take_excess(const account_state& account, std::string_view subject,
                                   std::string_view queue) {
  const std::size_t held = flow_.tenants.charged_heap_bytes(account);
  const std::size_t more = subscription_bytes(subject, queue, {}, copies_);
  std::size_t& excess = by_account_[account.id].excess_bytes;
  // The account may hold four thirds of the free memory, which is four sevenths of their sum.
  if (excess + more > held / link_excess_divisor || !flow_.heap.may_take(held - held / 4, more))
    return false;
  excess += more;
  return true;
}

bool interest_charges::fits_unknown(std::size_t entries, std::string_view subject,
                                    std::string_view queue) const noexcept {
  const std::size_t each = subscription_bytes(subject, queue, {}, {});
  return flow_.heap.may_take(entries * each, each);
}

void interest_charges::on_change(const account_state& account, std::string_view subject,
                                 std::string_view queue, bool is_added) {
  const std::size_t bytes = subscription_bytes(subject, queue, {}, copies_);
  auto& [charge, excess] = by_account_[account.id];
  if (!is_added) excess -= std::min(excess, bytes);
  charge.set(account.record, is_added ? charge.bytes() + bytes : charge.bytes() - bytes);
}

}  // namespace wirebird::broker
