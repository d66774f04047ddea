#include "control/server/resolver/loaded_accounts.hh"

#include "control/server/resolver/token_account.hh"

#include <algorithm>
#include <limits>

namespace wirebird::agent {

namespace {

/// Lowers `due` to the next second at which the token becomes valid or expires.
void note_validity(const jwt::claims& token, auth::unix_seconds now, auth::unix_seconds& due) {
  const bool expires =
      token.expires > 0 && token.expires < std::numeric_limits<auth::unix_seconds>::max();
  for (const auth::unix_seconds each : {token.not_before, expires ? token.expires + 1 : 0})
    if (each > now && (due == 0 || each < due)) due = each;
}

}  // namespace

const jwt::account_claims* loaded_accounts::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : found->second.claims.get();
}

void loaded_accounts::set(claims_pointer claims) {
  const std::string key = claims->subject;
  remove(key);
  for (const jwt::import_claim& each : claims->imports) importers_[each.account].insert(key);
  entries_.emplace(key, entry{std::move(claims)});
  touched_.insert(key);
  touch_importers(key);
}

void loaded_accounts::remove(const std::string& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  unlink(key, found->second);
  entries_.erase(found);
  touched_.insert(key);
  touch_importers(key);
}

void loaded_accounts::unlink(const std::string& key, const entry& leaving) {
  timers_.erase({leaving.due, key});
  for (const jwt::import_claim& each : leaving.claims->imports) {
    const auto exporter = importers_.find(each.account);
    if (exporter == importers_.end()) continue;
    exporter->second.erase(key);
    if (exporter->second.empty()) importers_.erase(exporter);
  }
}

void loaded_accounts::touch_importers(const std::string& key) {
  if (const auto found = importers_.find(key); found != importers_.end())
    touched_.insert(found->second.begin(), found->second.end());
}

bool loaded_accounts::depends_on(std::string_view key,
                                 const std::function<bool(std::string_view)>& matches) const {
  std::set<std::string_view> seen{key};
  for (std::vector<std::string_view> open{key}; !open.empty();) {
    const jwt::account_claims* const next = find(open.back());
    open.pop_back();
    if (next == nullptr) continue;
    for (const jwt::import_claim& each : next->imports) {
      if (!seen.insert(each.account).second) continue;
      if (matches(each.account)) return true;
      open.emplace_back(each.account);
    }
  }
  return false;
}

bool loaded_accounts::evaluate(const std::string& key, entry& one, auth::unix_seconds now) {
  timers_.erase({std::exchange(one.due, 0), key});
  note_validity(*one.claims, now, one.due);
  std::vector<bool> activated;
  for (const jwt::import_claim& each : one.claims->imports) {
    const jwt::account_claims* const exporter = each.activation ? find(each.account) : nullptr;
    activated.push_back(exporter != nullptr && accepts_activation(*exporter, each, now));
    if (each.activation) note_validity(*each.activation, now, one.due);
  }
  if (one.due != 0) timers_.emplace(one.due, key);
  const bool is_expired = one.claims->expires > 0 && now > one.claims->expires;
  const bool differs =
      one.is_replaced || is_expired != one.is_expired || activated != one.activated;
  one.activated = std::move(activated);
  one.is_expired = is_expired;
  one.is_replaced = false;
  return differs;
}

std::vector<accounts::account_change> loaded_accounts::take_changes(
    auth::unix_seconds now, std::vector<std::string>& warnings) {
  for (auto due = timers_.begin(); due != timers_.end() && due->first <= now; ++due)
    touched_.insert(due->second);
  std::vector<accounts::account_change> changes;
  for (const std::string& key : std::exchange(touched_, {})) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) {
      changes.push_back({key, nullptr});
    } else if (entry& one = found->second; evaluate(key, one, now)) {
      changes.push_back(
          {key, account_of_token(one.claims, one.activated, one.is_expired, warnings)});
    }
  }
  return changes;
}

}  // namespace wirebird::agent
