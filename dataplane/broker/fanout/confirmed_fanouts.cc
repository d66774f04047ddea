#include "dataplane/broker/fanout/confirmed_fanouts.hh"

#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// A message that needs more comparisons of subjects waits without them.
constexpr std::size_t overlap_comparisons_max = 256;

bool may_receive(const subscription& one, const publication& older) noexcept {
  if (one.retired) return false;
  const account_state& account = *older.from.account;
  const bool is_in_account = one.owner->terms().account == &account;
  // An importing subscription has several entries in the subject table, and so may an MQTT filter.
  if (one.is_shadow || one.has_shadows)
    return is_in_account || account.defined == nullptr || !account.defined->stream_exports.empty();
  return is_in_account &&
         (one.owner->terms().is_mqtt ||
          protocol::matches(plain_subject(one.subject->text()), older.item.subject));
}

}  // namespace

void confirmed_fanouts::update(entry& one, bool has_clients, bool has_links) noexcept {
  if (std::exchange(one.has_links, has_links)) --with_links_;
  if (has_links) ++with_links_;
  if (one.is_linked()) --count_;
  one.unlink();
  if (!has_clients && !has_links) return;
  entries_.push_back(one);
  ++count_;
}

bool confirmed_fanouts::may_reach(std::span<subscription* const> targets) noexcept {
  if (targets.empty()) return false;
  if (count_ * targets.size() > overlap_comparisons_max) return true;
  bool is_found = false;
  entries_.for_each([&](const entry& older) {
    is_found = is_found || std::ranges::any_of(targets, [&older](const subscription* one) {
                 return may_receive(*one, older.message);
               });
  });
  return is_found;
}

bool confirmed_fanouts::holds_up_values(const publication& newer) noexcept {
  bool is_found = false;
  entries_.for_each([&](const entry& older) {
    is_found = is_found || (older.precedes_values && older.message.hash == newer.hash);
  });
  return is_found;
}

}  // namespace wirebird::broker
