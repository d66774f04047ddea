#include "control/server/engine/single_replicas.hh"

#include "control/server/cluster/gateway_policy.hh"

#include <sstream>

namespace wirebird::agent {

engine::single_replica_list read_single_replicas(const std::string& report,
                                                 std::string_view engine_name,
                                                 const engine_setup& setup) {
  engine::single_replica_list list;
  bool is_incomplete = false;
  std::istringstream lines(report);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string kind;
    std::string name;
    std::string word;
    words >> kind >> name >> word;
    if (kind == "stream") {
      list.accounts[name].streams.insert(word);
      while (words >> word) list.accounts[name].subjects.insert(word);
    } else if (kind == "push") {
      list.accounts[name].deliver_subjects.insert(word);
    } else if (kind == "unlisted") {
      // An account that has lost JetStream keeps its files, and any other may open later.
      const auto account = setup.accounts.find(name);
      if (account != setup.accounts.end() && !account->second.tiers.empty())
        list.accounts[name].is_incomplete = true;
    } else if (kind == "sources") {
      list.may_have_sources = true;
    } else if (kind != "memory" || name.starts_with(routed_reply_hash(engine_name))) {
      is_incomplete = true;  // a Raft ID is a longer form of the hash in routed replies
    }
  }
  if (!is_incomplete) return list;
  list.may_have_sources = true;
  for (const auto& [name, account] : setup.accounts)
    if (!account.tiers.empty()) list.accounts[name].is_incomplete = true;
  return list;
}

}  // namespace wirebird::agent
