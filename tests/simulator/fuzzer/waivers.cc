#include "tests/simulator/fuzzer/waivers.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/broker/options.hh"
#include "protocol/subject_sets.hh"
#include "tests/simulator/fuzzer/server_view.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>

namespace wirebird::simulator::fuzzer {

namespace {

constexpr std::string_view no_loss = "no loss";
constexpr std::string_view queue_groups = "queue groups";
constexpr std::string_view no_responders = "no responders";
constexpr std::string_view loss_notice = "loss notice";
constexpr std::string_view interval = "interval";
constexpr std::string_view planned_stop = "planned stop";
constexpr std::string_view newest_value = "newest value";
constexpr std::string_view session_loss = "no loss in a session";
constexpr std::string_view redelivery_order = "redelivery order";
/// The rules that the loss of a live message can violate.
constexpr std::array delivery_rules{no_loss,  queue_groups, no_responders, loss_notice,
                                    interval, planned_stop, newest_value};

bool covers_all(const message&, const subscription&) {
  return true;
}

/// A message with QoS 1 or 2 passes the storage engine's link.
bool may_cross_link(const message& sent, const subscription& to) {
  return &sent.publisher->home != &to.owner->home || sent.qos > 0U || to.request == &sent;
}

bool is_imported(const message& sent, const subscription& to) {
  return sent.publisher->account != to.owner->account;
}

bool may_pass(const node& at, const message& sent, const subscription& to) {
  return &sent.publisher->home == &at || may_cross_link(sent, to);
}

}  // namespace

waivers::waivers(simulation& world, const setup& of_input) : world_(world), setup_(of_input) {
  for (const auto& each : world.nodes) on_reloaded(*each);
  world.checks.follow(this);
  if (of_input.may_import_twice())
    open("an import at both ends beside nats-server", {"at most once"}, is_imported, true);
  if (of_input.has(feature::imports) && of_input.nodes.back().hub)
    open(
        "a service import of the other end", {no_responders},
        [](const message& sent, const subscription&) {
          return sent.subject.starts_with("remote.");
        },
        true);
  if (of_input.nodes.back().hub)
    open(
        "an import at both ends after a link fault", {"at most once"},
        [&world](const message& sent, const subscription& to) {
          return world.record.has_link_fault && is_imported(sent, to);
        },
        true);
  if (of_input.has(feature::stops))
    open("a service that does not answer in time", {planned_stop},
         std::bind_front(&waivers::may_stay_unanswered, this), true);
}

waivers::~waivers() {
  world_.checks.follow(nullptr);
}

void waivers::on_reloaded(const node& at) {
  records_[&at] = setup_.records;
}

bool waivers::is_stale(const node& at) const {
  return records_.at(&at) != setup_.records;
}

void waivers::on_record_changed(std::size_t record) {
  waive_record(record);
  if (record == server_record || !setup_.has(feature::policies)) return;
  // The checker keeps the policy with which a client has connected.
  const std::size_t clients = world_.clients.size();
  open(
      "the policies of record " + std::to_string(record) + " for " + std::to_string(clients),
      {loss_notice, interval},
      [this, record, clients](const message&, const subscription& to) {
        return to.owner->number < clients && setup_.applies_to(record, *to.owner);
      },
      true);
}

/// Of the server's own record, a reload changes only limits, whose effects are counted.
void waivers::waive_record(std::size_t record) {
  if (record == server_record) return;
  const bool is_of_user = record < first_account_record;
  const bool changes_delivery = setup_.has(is_of_user ? feature::permissions : feature::imports);
  const auto concerns = [this, record](const client& one) {
    return setup_.applies_to(record, one);
  };
  if (setup_.has(feature::policies))
    open("the policy of record " + std::to_string(record), {loss_notice, interval},
         [concerns](const message&, const subscription& to) { return concerns(*to.owner); });
  if (!changes_delivery) return;
  if (!is_of_user && setup_.nodes.back().hub)
    open("an import at both ends in a reload", {"at most once"}, is_imported);
  rule_names rules{session_loss, redelivery_order};
  rules.append_range(delivery_rules);
  open("record " + std::to_string(record), std::move(rules),
       [concerns, is_of_user](const message& sent, const subscription& to) {
         const bool may_be_imported =
             sent.publisher->account != to.owner->account || sent.subject.starts_with("remote.");
         return (is_of_user || may_be_imported) &&
                (concerns(*sent.publisher) || concerns(*to.owner));
       });
}

void waivers::on_unrecorded(std::string_view pattern, bool is_lasting) {
  open(
      "unrecorded messages on " + std::string(pattern) + (is_lasting ? " at any time" : ""),
      {loss_notice, interval},
      [own = std::string(pattern)](const message&, const subscription& to) {
        return protocol::overlap(to.subject, own) ||
               protocol::overlap(to.subject, "imported." + own);
      },
      is_lasting);
}

void waivers::on_unrecorded_value() {
  open("an unrecorded retained message", {newest_value}, covers_all);
}

void waivers::on_unrecorded_subscription(const client& owner) {
  open(
      "an unrecorded subscription in " + owner.account, {no_responders},
      [this, &owner](const message& sent, const subscription&) {
        return !world_.record.subject_in(owner.account, sent).empty();
      },
      true);
}

void waivers::on_heap_shortage() {
  // A message for which no table of values can be created is delivered without an interval.
  open("a shortage of the heap", {interval}, covers_all, true);
}

void waivers::on_long_pause() {
  open("a long pause", {planned_stop}, covers_all);
}

bool waivers::may_stay_unanswered(const message& request, const subscription& member) const {
  const auto may_fail = [this](const client& one) {
    const bool has_left = !one.is_open() && one.close_reason() != "Server Shutdown";
    const std::optional<auth::permissions> may = setup_.permissions_of(one);
    return has_left || one.has_stopped_reading || one.bytes_per_second != 0 ||
           (may && (may->responses || !may->publish.allow.empty()));
  };
  return may_fail(*request.publisher) || !setup_.permits(*request.inbox, request.inbox->subject) ||
         std::ranges::any_of(world_.record.subscriptions, [&](const subscription& each) {
           return each.queue == member.queue && may_fail(*each.owner);
         });
}

void waivers::open(std::string cause, rule_names rules, scope covers, bool is_lasting) {
  if (std::ranges::any_of(all_, [&](const waiver& one) { return !one.end && one.cause == cause; }))
    return;
  for (const std::string_view each : rules) waived_rules_.emplace(each);
  all_.push_back({std::move(cause), std::move(rules), std::move(covers), is_lasting});
}

bool waivers::has_risen(const node& at, std::initializer_list<const char*> counters) {
  bool is_higher = false;
  for (const char* const each : counters)
    is_higher = at.count(each) > counted_[{&at, each}] || is_higher;
  return is_higher;
}

void waivers::follow_counters() {
  const rule_names all_rules(delivery_rules.begin(), delivery_rules.end());
  for (const auto& each : world_.nodes) {
    const node& at = *each;
    // These count a message once, however many subscriptions miss it.
    if (has_risen(at,
                  {"deliveries_no_memory", "worker_messages_no_memory", "import_messages_lost"}))
      open("a lack of memory at " + at.name, all_rules, std::bind_front(may_pass, std::cref(at)));
    if (has_risen(at, {"route_interest_refused"}) || has_refusing_link(at)) {
      open("refused interest at " + at.name, all_rules, may_cross_link);
      if (setup_.nodes.back().hub)
        open("an import at both ends after refused interest", {"at most once"}, is_imported, true);
    }
    if (has_risen(at, {"engine_dropped_msgs", "mqtt_storage_errors"}))
      open("the storage engine", all_rules, [](const message& sent, const subscription& to) {
        return sent.qos > 0U && to.qos > 0U;
      });
    if (has_risen(at, {"reply_mappings_evicted", "reply_mappings_expired"}))
      open("an ended reply mapping", {no_loss, planned_stop},
           [](const message& sent, const subscription& to) {
             return (sent.response_to != nullptr || sent.inbox != nullptr) &&
                    sent.publisher->account != to.owner->account;
           });
    if (setup_.has_plain_route() && has_risen(at, {"queue_messages_lost"}))
      open("a search beside nats-server", {queue_groups, planned_stop}, covers_all);
    if (has_risen(at, {"rate_limit_pauses"})) open("a rate limit", {planned_stop}, covers_all);
    if (at.options.has_engine && at.is_leaving())
      open("the end of the storage engine", {session_loss, newest_value}, covers_all, true);
    if (!has_risen(at, {"policy_dropped_msgs", "policy_conflated_msgs"})) continue;
    open("a dropping policy", {planned_stop, newest_value},
         [](const message& sent, const subscription& to) {
           return sent.inbox != nullptr ||
                  to.owner->policy.policy != auth::slow_consumer_rule{}.policy;
         });
    if (at.rules().no_fast_producer_stall && world_.nodes.size() > 1)
      open("drops for the links of " + at.name, all_rules,
           [&at](const message& sent, const subscription& to) {
             return &sent.publisher->home == &at && may_cross_link(sent, to);
           });
  }
}

bool waivers::may_publish(const message& sent) const {
  const std::optional<auth::permissions> may = setup_.permissions_of(*sent.publisher);
  if (!may) return true;
  // A permission to respond can expire, and is for the reply subject that the responder has seen.
  if (sent.response_to != nullptr) return may->publish.allow.empty() && !may->responses;
  return auth::may_publish(*may, sent.subject) &&
         (sent.alias.empty() || auth::may_publish(*may, sent.alias));
}

bool waivers::may_deliver(const message& sent, const subscription& to) const {
  const std::string& account = to.owner->account;
  const std::string subject = world_.record.subject_in(account, sent);
  if (sent.response_to == nullptr && sent.publisher->account != account) {
    const auto copies = imports_of(to.owner->home, {sent.publisher->account, sent.subject});
    if (std::ranges::count(copies, arrival{account, subject}) == 0) return false;
  }
  return setup_.permits(to, subject);
}

bool waivers::is_removed(const subscription& one) const {
  return !is_listed(one);
}

bool waivers::is_waived(std::string_view rule_name, const message& sent, const subscription& to) {
  follow_counters();
  return std::ranges::any_of(all_, [&](const waiver& each) {
    return sent.sent < each.end && std::ranges::count(each.rules, rule_name) > 0 &&
           each.covers(sent, to);
  });
}

/// With the default limits and enough memory, no input is large enough to overrun a link.
bool waivers::may_close_link() {
  // Like nats-server, the peer of a plain route repeats refused interest only on a new connection.
  if (setup_.has_plain_route() && world_.count("route_interest_refused") > 0) return true;
  return (setup_.has(feature::small_limits) || setup_.has(feature::small_memory)) &&
         std::ranges::any_of(world_.nodes, [this](const auto& each) {
           return has_risen(
               *each, {"route_slow_consumers", "leaf_slow_consumers", "gateway_slow_consumers"});
         });
}

void waivers::on_silence() {
  end_refused_subscriptions(world_);
}

void waivers::on_new_period() {
  follow_counters();
  for (waiver& each : all_)
    if (!each.end && !each.is_lasting) each.end = world_.record.period_start;
  for (auto& [key, value] : counted_) value = key.first->count(key.second);
  for (const auto& [at, records] : records_)
    for (std::size_t i = 0; i < records.size() && at->is_running(); ++i)
      if (records.at(i) != setup_.records.at(i)) waive_record(i);
}

}  // namespace wirebird::simulator::fuzzer
