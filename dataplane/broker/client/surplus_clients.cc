#include "dataplane/broker/client/surplus_clients.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <map>

namespace wirebird::broker {

client_roster::entry& surplus_clients::enrol(std::uint64_t id) {
  if (spare_.empty()) with_.ids.roster().lend_entries(spare_);
  client_roster::entry& new_entry = *spare_.back();
  spare_.pop_back();
  new_entry.account.store(client_roster::no_account, std::memory_order_relaxed);
  new_entry.id.store(id, std::memory_order_release);
  return new_entry;
}

void surplus_clients::remove(client_roster::entry& leaving) {
  leaving.id.store(0, std::memory_order_relaxed);
  spare_.push_back(&leaving);
  if (open_ == 0) disarm();
}

bool surplus_clients::server_has_surplus() const noexcept {
  const std::uint32_t limit = with_.rules.max_connections;
  return limit != 0 && open_ > 0 && with_.ids.open() > limit;
}

bool surplus_clients::an_account_has_surplus() const noexcept {
  return std::ranges::any_of(with_.tenants.used(), &account_state::has_surplus);
}

void surplus_clients::close(bool spares_oldest, instant now) {
  if (server_has_surplus()) close_for_server(spares_oldest, now);
  if (an_account_has_surplus()) close_for_accounts(spares_oldest, now);
  if (spares_oldest && (server_has_surplus() || an_account_has_surplus()))
    with_.timers.arm(*this, now + surplus_wait_max);
}

void surplus_clients::close_for_server(bool spares_oldest, instant now) {
  std::vector<std::uint64_t> ids;
  with_.ids.roster().for_each([&ids](std::uint64_t id, account_id) { ids.push_back(id); });
  close_newest(ids, spares_oldest ? with_.rules.max_connections : 0,
               &client_session::close_if_server_is_overfull, now);
}

void surplus_clients::close_for_accounts(bool spares_oldest, instant now) {
  std::map<account_id, std::vector<std::uint64_t>> members;
  for (const account_state* const each : with_.tenants.used())
    if (each->has_surplus()) members.try_emplace(each->id);
  with_.ids.roster().for_each([&members](std::uint64_t id, account_id account) {
    if (const auto found = members.find(account); found != members.end())
      found->second.push_back(id);
  });
  for (auto& [account, ids] : members)
    close_newest(ids, spares_oldest ? with_.tenants[account].local_clients_max() : 0,
                 &client_session::close_if_surplus, now);
}

void surplus_clients::close_newest(std::vector<std::uint64_t>& ids, std::size_t kept,
                                   void (client_session::*close_one)(instant), instant now) {
  std::ranges::sort(ids);
  for (std::size_t i = ids.size(); i > kept; --i)
    if (client_session* const own = find_client(with_.by_id, ids[i - 1])) (own->*close_one)(now);
}

}  // namespace wirebird::broker
