#include "control/daemon/plane/older_accounts.hh"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

protocol::plane::traffic_record counted_traffic(const snapshot& from, const std::string& prefix) {
  return {from.counter(prefix + "in_msgs"), from.counter(prefix + "in_bytes"),
          from.counter(prefix + "out_msgs"), from.counter(prefix + "out_bytes")};
}

}  // namespace

void add_older_accounts(snapshot& to) {
  std::vector<account_directory::entry> entries{{std::string(global_account)}};
  if (to.server.account != global_account) entries.push_back({to.server.account});
  const std::size_t common_id = entries.size() - 1;
  if (!to.server.system_account.empty()) entries.push_back({to.server.system_account});
  to.accounts = std::make_shared<const account_directory>(std::move(entries));
  to.account_totals.assign(to.accounts->all().size(), {});
  for (const auto& client : to.connections) {
    const auto id = to.accounts->id_of(to.account_of(client));
    if (!id) continue;
    to.account_totals[*id].total_clients = ++to.account_totals[*id].clients;
    to.account_totals[*id].subscriptions += client.subscriptions;
  }
  const auto all = counted_traffic(to, "broker.");
  const auto system = counted_traffic(to, "broker.system_");
  const auto rest = [](std::uint64_t whole, std::uint64_t part) {
    return whole - std::min(whole, part);
  };
  to.account_totals.back().traffic = system;
  account_statistics& common = to.account_totals[common_id];
  common.traffic = {rest(all.in_msgs, system.in_msgs), rest(all.in_bytes, system.in_bytes),
                    rest(all.out_msgs, system.out_msgs), rest(all.out_bytes, system.out_bytes)};
  common.slow_consumers = to.slow_consumers();
}

}  // namespace wirebird::control
