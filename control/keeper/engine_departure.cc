#include "control/keeper/engine_departure.hh"

#include "control/keeper/engine_request.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/json_access.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace wirebird::agent {

namespace {

using raft_group = engine_departure::raft_group;

/// Time for an election after a leader has stepped down.
constexpr duration election_pause = std::chrono::milliseconds(200);
constexpr duration survey_pause_min = std::chrono::milliseconds(500);
/// Servers that are stopped together get their signals a moment apart, and a survey before the last
/// signal would rely on a server that is about to leave.
constexpr duration first_survey_delay = std::chrono::milliseconds(250);
/// Two servers that leave could otherwise pass a leadership back and forth until they exit.
constexpr unsigned step_downs_max = 5;

// These functions throw if the JSON lacks a part that they need.

/// Only the leader of a group knows this.
bool is_current_replica(json_ref replica) {
  return flag_at(replica, "/current") && !flag_at(replica, "/offline");
}

raft_group read_raft_group(raft_group group, json_ref cluster, const std::string& own_name) {
  if (cluster.is_null()) return group;
  group.is_led_here = text_at(cluster, "/leader") == own_name;
  for (json_ref replica : json_list(cluster, "replicas")) {
    group.other_servers.insert(text_at(replica, "/name"));
    if (is_current_replica(replica)) group.current_followers.insert(text_at(replica, "/name"));
  }
  group.other_servers.erase(own_name);
  return group;
}

/// returns: the group of the metadata, followed by those of the streams and consumers.
std::vector<raft_group> read_raft_groups(json_ref jsz, const std::string& system_account) {
  const std::string own_name = text_at(jsz.at("server"), "/name");
  std::vector<raft_group> all{read_raft_group({system_account, "$JS.API.META.LEADER.STEPDOWN"},
                                              jsz.at("data").at("meta_cluster"), own_name)};
  for (json_ref account : json_list(jsz.at("data"), "account_details")) {
    const auto add = [&](json_ref detail, const std::string& subject) {
      all.push_back(read_raft_group({text_at(account, "/id"), subject}, json_at(detail, "/cluster"),
                                    own_name));
    };
    for (json_ref stream : json_list(account, "stream_detail")) {
      const std::string name = text_at(stream, "/name");
      add(stream, "$JS.API.STREAM.LEADER.STEPDOWN." + name);
      for (json_ref consumer : json_list(stream, "consumer_detail"))
        add(consumer,
            "$JS.API.CONSUMER.LEADER.STEPDOWN." + name + "." + text_at(consumer, "/name"));
    }
  }
  return all;
}

/// Whether the servers that stay form a quorum for the metadata and for all groups of streams and
/// consumers. `leader`: the JSZ of the leader of the metadata.
bool keeps_quorums(std::span<const raft_group> groups, json_ref leader,
                   const std::function<bool(const std::string&)>& stays) {
  json_ref metadata = leader.at("data").at("meta_cluster");
  std::set<std::string> running{text_at(metadata, "/leader")};
  for (json_ref replica : json_list(metadata, "replicas"))
    if (is_current_replica(replica)) running.insert(text_at(replica, "/name"));
  std::erase_if(running, std::not_fn(stays));
  return running.size() > metadata.at("cluster_size").to_number<std::size_t>() / 2 &&
         std::ranges::all_of(groups, [&running](const raft_group& group) {
           const auto runs = [&running](const std::string& name) { return running.contains(name); };
           return std::ranges::count_if(group.other_servers, runs) >
                  (std::ssize(group.other_servers) + 1) / 2;
         });
}

}  // namespace

bool engine_departure::advance(const engine_access& engine, const std::string& system_account,
                               instant now) {
  if (!has_announced_) {
    // A request without a reply subject causes a STATSZ event, which the broker edits.
    const std::string subject = "$SYS.REQ.SERVER." + engine.id + ".STATSZ";
    has_announced_ = publish_to_engine(engine.port, engine.secret, subject).has_value();
    due_ = worker::read_clock() + first_survey_delay;
    return false;
  }
  if (!step_downs_.empty()) {
    // The next survey shows the result.
    const raft_group& group = step_downs_.back();
    static_cast<void>(request_in_account(engine, group.account, group.step_down_subject));
    step_downs_.pop_back();
    if (step_downs_.empty()) due_ = worker::read_clock() + election_pause;
    return false;
  }
  const bool may_end = survey(engine, system_account);
  // A survey of many consumers must take only a small part of the engine's time.
  const instant end = worker::read_clock();
  if (step_downs_.empty())
    due_ = may_end ? never : end + std::max(survey_pause_min, 10 * (end - now));
  return may_end;
}

bool engine_departure::survey(const engine_access& engine, const std::string& system_account) {
  const std::string prefix = "$SYS.REQ.SERVER." + engine.id;
  states_.clear();
  const auto own = request_from_engine(engine.port, engine.secret, prefix + ".JSZ",
                                       R"({"accounts":true,"consumer":true,"limit":10000000})");
  const auto decide = [&](json_ref jsz) -> result<bool> {
    const std::vector<raft_group> all = read_raft_groups(jsz, system_account);
    // The API refuses other requests while the metadata has no leader.
    if (plan_step_down(engine, all.front())) return false;
    const auto stored = std::span(all).subspan(1);
    for (const raft_group& each : stored) plan_step_down(engine, each);
    const auto is_needed = [](const raft_group& group) { return group.other_servers.size() < 2; };
    if (!step_downs_.empty() || std::ranges::any_of(stored, is_needed)) return false;
    const auto leader = request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER.PING.JSZ",
                                            R"({"leader_only":true})");
    const std::string own_name = text_at(jsz.at("server"), "/name");
    const auto stays = [&](const std::string& name) {
      return name != own_name && state_of(engine, name) == server_state::staying;
    };
    return read_reply(leader, "leader", [&](json_ref reply) -> result<bool> {
      return keeps_quorums(stored, reply, stays);
    });
  };
  return read_reply(own, "list of streams", decide).value_or(false);
}

engine_departure::server_state engine_departure::state_of(const engine_access& engine,
                                                          const std::string& name) {
  if (const auto known = states_.find(name); known != states_.end()) return known->second;
  protocol::json_object_writer filter;
  filter.add("server_name", name);
  filter.add("exact_match", true);
  const auto varz = request_from_engine(engine.port, engine.secret, "$SYS.REQ.SERVER.PING.VARZ",
                                        std::move(filter).finish());
  const auto state = read_reply(varz, "state", [&name](json_ref reply) -> result<server_state> {
    // An older nats-server ignores `exact_match`, and also answers to a part of its name.
    if (text_at(reply, "/server/name") != name) return server_state::unknown;
    // A nats-server leaves its Raft groups when its lame duck mode begins.
    const bool is_leaving = flag_at(reply.at("data"), "/wirebird/lame_duck");
    return is_leaving ? server_state::leaving : server_state::staying;
  });
  return states_[name] = state ? *state : server_state::unknown;
}

bool engine_departure::plan_step_down(const engine_access& engine, const raft_group& group) {
  const auto is_leaving = [&](const std::string& name) {
    return state_of(engine, name) == server_state::leaving;
  };
  if (!group.is_led_here || std::ranges::all_of(group.current_followers, is_leaving)) return false;
  unsigned& attempts = attempts_[group.account + " " + group.step_down_subject];
  if (attempts == step_downs_max) return false;
  ++attempts;
  step_downs_.push_back(group);
  return true;
}

}  // namespace wirebird::agent
