#include "control/daemon/tier/stream_census.hh"

#include "protocol/json_access.hh"

namespace wirebird::control::tier {

void stream_census::on_tick(const roster& all, bool has_engine, moment now) {
  std::erase_if(servers_, [&all](const auto& each) { return all.find(each.first) == nullptr; });
  const node* next = nullptr;
  for (const auto& [id, each] : all.nodes()) {
    const auto known = each.members.find("jetstream");
    const bool may_store = known != each.members.end() ? known->second == "true" : has_engine;
    const bool can_answer = (each.is_server || each.had_route) && each.state == node_state::up;
    if (id == all.own_id() || !may_store || !can_answer || now.steady < servers_[id].due) continue;
    if (next == nullptr || servers_[id].due < servers_[next->id].due) next = &each;
  }
  if (next == nullptr) return;
  servers_[next->id].due = now.steady + pause;
  to_do_.ask_for_totals(next->id);
}

void stream_census::on_totals(const std::string& id, std::string_view jsz, moment now) {
  const auto found = servers_.find(id);
  if (found == servers_.end()) return;
  server& asked = found->second;
  const boost::json::value totals = json_or_null(jsz);
  // A server whose engine is down reports no streams, but still has them.
  if (flag_at(totals, "/disabled")) return;
  const std::uint64_t streams = number_at<std::uint32_t>(totals, "/streams");
  if (asked.listed_streams == streams && now.steady - asked.listed_at < list_lifetime) return;
  asked.listed_streams = streams;
  asked.listed_at = now.steady;
  if (streams + number_at<std::uint32_t>(totals, "/consumers") <= assets_max)
    to_do_.read_list(id);
  else
    to_do_.forget_list(id);
}

}  // namespace wirebird::control::tier
