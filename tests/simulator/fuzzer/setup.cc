#include "tests/simulator/fuzzer/setup.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/types/leaf_rules.hh"
#include "tests/simulator/checker/history.hh"
#include "tests/simulator/clients/client.hh"

#include <algorithm>

namespace wirebird::simulator::fuzzer {

namespace {

using protocol::slow_consumer_policy;

constexpr std::array account_names{"A", "B", "C"};
constexpr std::array<unsigned, user_count> account_of_user{0, 0, 0, 1, 2};
constexpr std::size_t kibi = 1024;

auth::slow_consumer_rule dropping_policy(choices& draw, bool may_have_interval) {
  auth::slow_consumer_rule made{
      .policy = draw.among({slow_consumer_policy::keep_last, slow_consumer_policy::drop_oldest,
                            slow_consumer_policy::drop_newest}),
      .max_pending = draw.among<std::uint64_t>({0, 500, 4 * kibi, 100 * kibi}),
      .max_unsent = draw.among<std::uint64_t>({0, kibi, kibi, 8 * kibi}),
      .report_loss = draw.one_in(2)};
  const auto interval = draw.among<duration>({5ms, 5ms, 1ms, 100ms, 2s, 0ms});
  const auto subjects = draw.among<std::vector<std::string>>(
      {{">"}, {"a.*", "imported.>"}, {"a.x", "b.*"}, {"*.x"}, {"a.y", "*.*.y"}, {"a.x"}});
  if (!may_have_interval || interval == 0ms) return made;
  made.policy = slow_consumer_policy::keep_last;
  made.interval = interval;
  made.subjects = subjects;
  return made;
}

auth::permissions any_permissions(choices& draw) {
  auth::permissions made;
  const auto subscribing = draw.among<auth::permission>(
      {{{}, {{"a.y", ""}}},
       {{}, {{"*.x", ""}, {"service.1", ""}}},
       {{}, {{"a.x.>", ""}, {"imported.a.x", ""}, {"b.x", "*"}}},
       {{{"a.>", ""}, {"inbox.>", ""}, {"service.*", ""}}, {{"a.x", ""}}},
       {}});
  made.subscribe = subscribing;
  switch (draw.below(6)) {
    case 1: made.publish.deny = {{"b.y", ""}}; break;
    case 2: made.publish.allow = {{"a.>", ""}, {"inbox.>", ""}, {"*.service.*", ""}}; break;
    case 3: made.responses.emplace(); break;
    case 4:
      made.publish.allow = {{"a.>", ""}, {"b.>", ""}};
      made.responses = {.max = 2, .expires = 10ms};
      break;
    default: break;
  }
  return made;
}

accounts::import_rule import_of(const char* exporter, const char* subject, const char* local) {
  std::string error;
  const auto inwards = protocol::subject_transform::reversible(subject, local, error);
  check(inwards.has_value(), "an import has a valid subject");
  return {exporter, subject, inwards->reversed(), *inwards};
}

protocol::subject_mappings any_mappings() {
  std::vector<protocol::subject_mapping> all;
  const auto add = [&all](const char* source, const char* destination, std::uint8_t weight) {
    if (all.empty() || all.back().source() != source) all.emplace_back(source);
    check(all.back().add(destination, weight, "").empty(), "a mapping is valid");
  };
  add("old.*", "a.{{wildcard(1)}}", 100);
  add("dice.*", "b.{{wildcard(1)}}", 50);
  add("dice.*", "service.{{partition(2,1)}}", 30);
  add("dice.y", "dice.y", 50);  // the other half is dropped
  add("service.old", "service.0", 100);
  return protocol::subject_mappings(std::move(all));
}

void configure_service(accounts::export_rule& offer, choices& draw) {
  offer.responses =
      draw.among({accounts::response_type::singleton, accounts::response_type::singleton,
                  accounts::response_type::streamed});
  offer.response_threshold = draw.among<duration>({2min, 1s, 5ms});
  const unsigned tracking = draw.below(8);
  offer.allows_trace = tracking % 2 == 1;
  if (tracking >= 2)
    offer.latency = {static_cast<std::uint8_t>(tracking >= 6 ? 0 : 100), "b.latency"};
}

void lift_limits(broker::options& rules) {
  const broker::options defaults;
  rules.max_pending = defaults.max_pending;
  rules.write_deadline = defaults.write_deadline;
  rules.no_fast_producer_stall = defaults.no_fast_producer_stall;
  rules.max_connections = defaults.max_connections;
  rules.max_subscriptions = defaults.max_subscriptions;
}

}  // namespace

setup::setup(std::span<const std::uint64_t> input) {
  std::ranges::copy(input.first(std::min(input.size(), records.size())), records.begin());
  choices draw(records[topology_record]);
  seed = 1 + draw.byte();
  machine = {.connections_max = 128,
             .receive_buffer_bytes = draw.among<std::uint32_t>({8 * kibi, 8 * kibi, 64 * kibi})};
  if (!draw.one_in(8)) add_accounts();
  add_nodes(draw);
  broker::options first;
  configure(first);
  is_route_plain_ = first.route.connections_max == 0;
}

void setup::add_nodes(choices& draw) {
  node_options first{.configure = [this](broker::options& rules) { configure(rules); },
                     .lane_bytes = draw.among<std::size_t>({16 * kibi, kibi, 4 * kibi}),
                     .detached_lane_bytes = draw.among<std::size_t>({0, 16 * kibi, 256 * kibi}),
                     .arena_bytes = draw.among<std::size_t>({1, 2, 8}) << 20U,
                     .connections_max = 64,
                     .login_delay = draw.among<duration>({100us, 5ms}),
                     .preemption = draw.among({0U, 100U}),
                     .slowdown = draw.among({1U, 1U, 10U, 100U}),
                     .has_mqtt = has(feature::mqtt),
                     .refused_subscription = 2us};  // the subjects of its SUBs are short
  if (!has(feature::small_memory)) first.arena_bytes = 64 * kibi * kibi;
  const auto add = [&](unsigned cluster) -> node_options& {
    node_options& made = nodes.emplace_back(first);
    const unsigned workers = nodes.size() == 1 ? draw.among({2U, 2U, 3U}) : draw.among({1U, 2U});
    made.workers = has(feature::several_workers) ? workers : 1;
    made.cluster = cluster;
    made.has_mqtt = first.has_mqtt && cluster == 0;
    return made;
  };
  add(0).has_engine = has_engine();
  // Two nodes have a route, gateways or a leaf connection. A third node adds a route to each.
  const unsigned shape = draw.below(12);
  if (!has(feature::links)) return;
  if (shape >= 9) add(0);
  add(shape % 3 == 0 ? 0 : 1);
  for (node_options& each : nodes) each.has_gateways = shape % 3 == 1;
  if (shape % 3 == 2) nodes.back().hub = 0;
}

void setup::add_accounts() {
  accounts.names.assign(account_names.begin(), account_names.end());
  accounts.configure = [this](accounts::account& made) { configure(made); };
  for (unsigned user = 0; user < user_count; ++user)
    accounts.users.push_back({"user" + std::to_string(user),
                              account_names.at(account_of_user.at(user)),
                              [this, user](auth::user& made) { configure(user, made); }});
  accounts.users.push_back({"admin", "$SYS"});
  if (!has(feature::imports)) return;
  accounts.imports = {
      {"B", "A", "a.>", "imported."}, {"C", "A", "a.x"}, {"B", "A", "service.*", "remote.", true}};
}

bool setup::has_plain_route() const {
  return is_route_plain_ && std::ranges::count(nodes, 0U, &node_options::cluster) > 1;
}

std::string setup::user_name(unsigned user) const {
  return accounts.users.empty() ? "" : accounts.users.at(user).name;
}

void setup::configure(broker::options& rules) const {
  choices draw(records[server_record]);
  rules.route.connections_max = draw.among({1U, 2U, 16U, 0U});
  rules.route.separating_workers_min = 2;
  rules.leaf_back_pressure = rules.gateway_back_pressure =
      draw.among<std::optional<bool>>({false, true, {}, {}});
  rules.local_queue_groups.has_all = draw.one_in(8);
  rules.trace = draw.one_in(8) && has(feature::monitoring);
  if (has(feature::small_memory)) rules.heap_bytes_max = small_heap_bytes;
  if (!has(feature::small_limits)) return;
  if (!has_limits) return lift_limits(rules);
  rules.max_pending = draw.among<std::uint64_t>({1024 * kibi, 256 * kibi, 32 * kibi, 4 * kibi});
  // The configuration reader refuses a max_payload above max_pending.
  rules.limits.max_payload = static_cast<std::uint32_t>(
      std::min(rules.max_pending, draw.among<std::uint64_t>({1024 * kibi, 64 * kibi, 2 * kibi})));
  rules.write_deadline = draw.among<duration>({10s, 1s, 50ms});
  rules.is_deadline_strict = draw.one_in(4);
  rules.ping_interval = draw.among<duration>({2min, 2min, 3s});
  rules.max_publisher_wait = draw.among<std::optional<duration>>({{}, 0ms, 5ms, 200ms});
  rules.no_fast_producer_stall = draw.one_in(8);
  rules.max_connections = draw.among({1000U, 1000U, 6U, 3U});
  rules.max_subscriptions = draw.among({0U, 0U, 0U, 4U});
  rules.max_sub_tokens = draw.among({0U, 0U, 0U, 2U});
}

/// Takes nine choices.
auth::flow_rules setup::flow_rules_of(choices& draw) const {
  auth::flow_rules made;
  const bool has_policy = !draw.one_in(3);
  const auth::slow_consumer_rule policy = dropping_policy(draw, has(feature::intervals));
  if (has_policy && has(feature::policies) && has_limits) made.slow_consumer = policy;
  const unsigned rate = draw.below(8);
  if (has(feature::rate_limits) && rate >= 4 && rate != 5)
    made.rate.messages = std::make_shared<auth::rate_bucket>(rate == 4 ? 200 : 20'000);
  if (has(feature::rate_limits) && rate >= 5 && rate != 6)
    made.rate.bytes = std::make_shared<auth::rate_bucket>(200 * kibi);
  if (draw.one_in(4) && has(feature::small_limits)) made.max_publisher_wait = 2ms;
  return made;
}

void setup::configure(unsigned user, auth::user& made) const {
  choices draw(records.at(first_user_record + user));
  made.flow = flow_rules_of(draw);
  if (draw.one_in(2) && has(feature::permissions)) made.may = any_permissions(draw);
}

std::optional<auth::permissions> setup::permissions_of(const client& one) const {
  auth::user login;
  for (unsigned user = 0; user < user_count && has(feature::permissions); ++user)
    if (applies_to(first_user_record + user, one)) configure(user, login);
  return login.may;
}

bool setup::permits(const subscription& to, std::string_view subject) const {
  const std::optional<auth::permissions> may = permissions_of(*to.owner);
  if (!may) return true;
  return auth::may_deliver(*may, subject, to.queue) &&
         (!to.qos || auth::may_subscribe(*may, to.subject, "") != auth::subscribe_verdict::refused);
}

bool setup::applies_to(std::size_t record, const client& one) const {
  if (accounts.users.empty()) return false;
  return record < first_account_record
             ? one.user == accounts.users.at(record - first_user_record).name
             : one.account == account_names.at(record - first_account_record);
}

auth::slow_consumer_rule setup::policy_of(unsigned user) const {
  if (user >= user_count || accounts.names.empty()) return {};
  auth::user login;
  configure(user, login);
  accounts::account account{.name = account_names.at(account_of_user.at(user))};
  configure(account);
  return login.flow.slow_consumer.value_or(
      account.flow.slow_consumer.value_or(auth::slow_consumer_rule{}));
}

void setup::configure(accounts::account& made) const {
  const std::uint64_t record =
      records.at(first_account_record + static_cast<unsigned>(made.name[0] - 'A'));
  choices draw(record);
  // Most accounts leave flow control to their users.
  if (choices same_bits(~record); draw.one_in(4)) made.flow = flow_rules_of(same_bits);
  made.has_jetstream = has_engine();
  if (has(feature::mappings)) made.mappings = any_mappings();
  if (draw.one_in(2) && has(feature::special_messages)) made.trace = {"b.trace", 50};
  const auto limits = draw.among<accounts::account_limits>(
      {{}, {}, {}, {.connections = 2}, {.subscriptions = 3}, {.payload = 1000}});
  if (has(feature::small_limits) && has_limits) made.limits = limits;
  if (has(feature::imports)) configure_imports(made, draw);
}

/// The checker does not know the imports that this function adds, so only unrecorded messages use
/// their subjects.
void setup::configure_imports(accounts::account& made, choices& draw) const {
  const char* const pull = "$JS.API.CONSUMER.MSG.NEXT.*.*";
  if (made.name == "A") {
    made.stream_exports.push_back({"x.>"});
    made.service_exports.push_back({pull});
  } else if (made.name == "B") {
    made.service_exports.push_back({"remote.service.*"});
    made.stream_imports.push_back(import_of("A", "x.*.*", "b.$2.$1"));
    made.stream_imports.push_back(import_of("A", "x.x.>", "a.x.>"));
  } else {
    made.service_imports.push_back(import_of("B", "remote.service.*", "chain.*"));
    made.service_imports.push_back(import_of("A", "service.*", "chain.*"));
    made.service_imports.push_back(import_of("A", pull, "pull.*.*"));
    if (draw.one_in(2)) made.service_imports.erase(made.service_imports.begin() + 1);
  }
  if (draw.one_in(8) && has(feature::reloads)) made.stream_imports.clear();
  if (draw.one_in(8) && has(feature::reloads)) made.service_exports.clear();
  if (!has(feature::export_options)) return;
  const bool reveals = draw.one_in(2);
  for (accounts::import_rule& each : made.stream_imports) each.allows_trace = reveals;
  for (accounts::import_rule& each : made.service_imports) each.shares = reveals;
  for (accounts::export_rule& each : made.service_exports) configure_service(each, draw);
}

}  // namespace wirebird::simulator::fuzzer
