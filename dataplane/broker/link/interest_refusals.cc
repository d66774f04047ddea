#include "dataplane/broker/link/interest_refusals.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/connection/output/output_context.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

std::string refusing_link_text(const client_identity& link) {
  const std::string address = " at " + to_string(link.remote);
  if (link.link == link_class::inner) return "link of the storage engine" + address;
  const std::string peer = " of server \"" + std::string(link.name) + "\"" + address;
  if (is_leaf_connection(link.link)) return "leaf connection " + std::to_string(link.id) + peer;
  return (link.link == link_class::gateway ? "gateway" : "route") + peer;
}

}  // namespace

void interest_refusals::add(const client_identity& link, std::string_view account_name,
                            const account_state* known) {
  flow_.counts.route_interest_refused.add();
  if (std::ranges::find(logged_, known) != logged_.end()) return;
  logged_.push_back(known);
  flow_.events.on_notice("Account " + std::string(account_name) +
                         " has used its share of the heap: until memory is free, new subscriptions "
                         "can miss messages from this server if they are behind the " +
                         refusing_link_text(link));
}

void interest_refusals::count_link(link_class of) noexcept {
  if (count_ != nullptr) return;
  count_ = &census_.of(of);
  ++*count_;
}

void interest_refusals::clear() noexcept {
  logged_.clear();
  if (count_ == nullptr) return;
  WIREBIRD_ASSERT(*count_ > 0);
  --*std::exchange(count_, nullptr);
}

}  // namespace wirebird::broker
