#include "dataplane/broker/link/interest_charges.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/output/output_context.hh"
#include "dataplane/broker/link/interest_family.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// One family gets about a tenth of the space for the excess, which is some 300 subscriptions with
/// a memory limit of 96 MB.
constexpr std::size_t family_excess_factor = 8;

}  // namespace

std::size_t interest_charges::reserve_of(const account_state& account,
                                         const share& own) const noexcept {
  if (flow_.tenants.has_several()) return flow_.tenants.charged_heap_bytes(account);
  const std::size_t used = committed_heap_bytes();
  return std::clamp(own.single_bytes, small_reserve_of(used), large_reserve_of(used));
}

bool interest_charges::fits_share(const account_state& account, std::string_view subject,
                                  std::string_view queue) {
  share& own = by_account_[account.id];
  if (!flow_.heap.may_take(reserve_of(account, own), bytes_of(subject, queue))) return false;
  own.excess_bytes = 0;
  own.excess_by_family.clear();
  return true;
}

bool interest_charges::take_excess(const account_state& account, std::string_view subject,
                                   std::string_view queue) {
  share& own = by_account_[account.id];
  const std::size_t reserve = reserve_of(account, own);
  // With a single account, smaller links may already have gone on to the small reserve.
  const std::size_t untouched =
      flow_.tenants.has_several()
          ? reserve - reserve / 4 + own.excess_bytes
          : small_reserve_of(committed_heap_bytes()) / 2 + own.excess_bytes / 4;
  const std::size_t family = interest_family(subject, queue);
  const auto found = own.excess_by_family.find(family);
  const std::size_t of_family = found == own.excess_by_family.end() ? 0 : found->second;
  const std::size_t more = bytes_of(subject, queue);
  if (!flow_.heap.may_take(untouched + family_excess_factor * of_family, more)) return false;
  own.excess_bytes += more;
  own.excess_by_family[family] += more;
  return true;
}

bool interest_charges::fits_engine(const account_state& account) {
  const std::size_t limit = flow_.heap.limit_bytes();
  // The streams of one tenant must leave room for the others. Its clients may hold half.
  if (flow_.tenants.has_several() && by_account_[account.id].charge.bytes() > limit / 4)
    return false;
  // This stays well below heap_rules::is_overfull(), where clients are closed.
  return committed_heap_bytes() - committed_heap_bytes() / 16 < limit;
}

bool interest_charges::fits_unknown(std::size_t entries, std::string_view subject,
                                    std::string_view queue) const noexcept {
  const std::size_t each = subscription_bytes(subject, queue, {}, {});
  return flow_.heap.may_take(std::max(entries * each, large_reserve_of(committed_heap_bytes())),
                             each);
}

bool interest_charges::has_space(const account_state& account, std::size_t bytes, bool has_margin) {
  std::size_t reserve = reserve_of(account, by_account_[account.id]);
  if (flow_.tenants.has_several()) reserve += bytes;
  return flow_.heap.may_take(reserve + (has_margin ? reserve / 4 : 0), bytes);
}

void interest_charges::on_change(const account_state& account, std::string_view subject,
                                 std::string_view queue, bool is_added) {
  const std::size_t bytes = bytes_of(subject, queue);
  const std::size_t single = subscription_bytes(subject, queue, {}, {});
  share& own = by_account_[account.id];
  WIREBIRD_ASSERT(is_added || (own.charge.bytes() >= bytes && own.single_bytes >= single));
  own.charge.set(account.record,
                 is_added ? own.charge.bytes() + bytes : own.charge.bytes() - bytes);
  own.single_bytes = is_added ? own.single_bytes + single : own.single_bytes - single;
  if (is_added || own.excess_bytes == 0) return;
  const auto family = own.excess_by_family.find(interest_family(subject, queue));
  if (family == own.excess_by_family.end()) return;
  const std::size_t freed = std::min(family->second, bytes);
  own.excess_bytes -= freed;
  family->second -= freed;
  if (family->second == 0) own.excess_by_family.erase(family);
}

}  // namespace wirebird::broker
