// The numbers are those of the guarantees in docs/architecture.md.
#include "dataplane/auth/permission.hh"
#include "dataplane/auth/rules.hh"
#include "protocol/subject.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <set>
#include <tuple>

namespace wirebird::simulator {

namespace {

/// Whether a server may have chosen this queue member for the message, and then found it gone.
bool may_have_missed(const simulation& world, const message& sent, const subscription& member) {
  const history& record = world.record;
  if (member.queue.empty() || was_gone_in_period(record, member) ||
      !protocol::matches(member.subject, record.subject_in(member.owner->account, sent)))
    return false;
  const node& home = member.owner->home;
  const bool has_ended = member.ended || world.checks.known().is_removed(member);
  if (&home != &sent.publisher->home) return has_ended || record.has_link_fault;
  if (member.end_confirmed < sent.sent) return false;
  return (has_ended || home.is_leaving()) && home.count("queue_members_vanished") > 0;
}

/// Whether a leaf connection may lie between the two, with a choice of nodes on the way.
bool has_several_paths(const simulation& world, const node& from, const node& to) {
  if (from.options.cluster == to.options.cluster || (!from.options.hub && !to.options.hub))
    return false;
  std::set<unsigned> clusters;
  for (const auto& each : world.nodes) clusters.insert(each->options.cluster);
  return clusters.size() < world.nodes.size();
}

/// Such a response goes to the requester's server first, and from there to other subscribers.
bool is_response_across_gateways(const message& sent) {
  const node_options& from = sent.publisher->home.options;
  return sent.response_to != nullptr && from.has_gateways &&
         sent.response_to->publisher->home.options.cluster != from.cluster;
}

/// Guarantee 1. A service import replaces the reply subject and adds a header.
class intact_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    const message& sent = got.what;
    if (got.payload != payload_of(sent)) return "has another payload";
    if (got.subject != world.record.subject_in(got.to.owner->account, sent))
      return "has the subject " + std::string(got.subject);
    if (sent.qos || got.to.qos) return "";
    if (got.reply.empty() != (sent.inbox == nullptr)) return "has lost or gained a reply subject";
    if (sent.inbox != nullptr && sent.publisher->account != got.to.owner->account) return "";
    if (sent.inbox != nullptr && got.reply != sent.inbox->subject)
      return "has the reply subject " + std::string(got.reply);
    if (got.to.owner->has_declined_headers && got.headers.empty()) return "";
    const bool keeps_headers = sent.has_headers && got.to.owner->options.has_headers;
    return without_loss_notice(got.headers) == (keeps_headers ? message_headers : "")
               ? ""
               : "has other headers";
  }
};

/// A message reaches only matching subscriptions, and none whose UNSUB is confirmed (guarantee 4).
class addressed_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    if (got.to.end_confirmed < got.what.sent) return "was sent after a confirmed UNSUB";
    // A peer that returns a response or a queue message does not name its publisher, so `echo`
    // cannot apply.
    const bool is_echo = got.what.publisher == got.to.owner && !got.to.owner->options.has_echo;
    if (is_echo && is_response_across_gateways(got.what) &&
        protocol::matches(got.to.subject, got.subject))
      return "";
    if (is_echo && std::ranges::any_of(world.record.subscriptions, [&](const subscription& each) {
          return each.queue == got.to.queue && &each.owner->home != &got.to.owner->home &&
                 (may_have_missed(world, got.what, each) ||
                  may_have_refused(world, got.what, each));
        }))
      return "";
    return world.record.matches(got.what, got.to) ? "" : "does not match";
  }
};

/// Guarantee 2.
class at_most_once_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    const std::string wrong = find_repetition(got);
    return wrong.empty() || world.checks.known().is_waived("at most once", got.what, got.to)
               ? ""
               : wrong;
  }

  static std::string find_repetition(const delivery& got) {
    if (got.to.has(got.what)) return "came twice";
    for (const subscription* const other : got.what.members)
      if (other->queue == got.to.queue && other->owner->account == got.to.owner->account)
        return "has also reached the member " + std::to_string(other->sid) + " of " +
               describe(*other->owner);
    return "";
  }
};

/// Guarantee 3. Within a cluster, a publisher's messages keep their order across subjects too,
/// unless the subscriber has the policy `keep_last`.
/// MQTT keeps the order for each QoS.
class publisher_order_rule final : public rule {
  std::string on_delivery(const simulation& world, const delivery& got) override {
    const client& from = *got.what.publisher;
    const bool is_near = from.home.options.cluster == got.to.owner->home.options.cluster &&
                         !got.to.owner->keeps_last();
    std::size_t& newest = newest_[{got.to.sid, from.number, got.what.qos.value_or(0),
                                   is_near ? std::string_view() : got.what.subject}];
    if (got.what.number >= newest) {
      newest = got.what.number;
      return "";
    }
    if (may_take_detour(world, got, world.record.messages[newest]) ||
        world.checks.known().is_waived("publisher order", got.what, got.to))
      return "";
    return "was overtaken by #" + std::to_string(newest);
  }

  std::map<std::tuple<std::size_t, std::size_t, unsigned, std::string_view>, std::size_t> newest_;
};

}  // namespace

bool was_gone_in_period(const history& record, const subscription& one) {
  return (one.max == 0 ? one.ended : one.gone) < record.period_start;
}

bool is_denied(const simulation& world, const message& sent, const subscription& to) {
  const auto user = std::ranges::find(world.accounts.users, to.owner->user, &user_options::name);
  if (user == world.accounts.users.end() || !user->configure) return false;
  auth::user login;
  user->configure(login);
  const std::string subject = world.record.subject_in(to.owner->account, sent);
  return login.may && !auth::may_deliver(*login.may, subject, to.queue);
}

bool may_have_refused(const simulation& world, const message& sent, const subscription& member) {
  return !member.queue.empty() && !was_gone_in_period(world.record, member) &&
         world.record.matches(sent, member) && is_denied(world, sent, member);
}

bool may_take_detour(const simulation& world, const delivery& got, const message& overtaker) {
  const history& record = world.record;
  const node& from = got.what.publisher->home;
  const node& to = got.to.owner->home;
  if (!got.to.queue.empty() && has_several_paths(world, from, to)) return true;
  if (is_response_across_gateways(got.what) && got.what.response_to->publisher != got.to.owner)
    return true;
  // Behind a link, a redirected message also reaches subscriptions that its node did not know yet.
  const bool is_new_behind_link =
      from.options.cluster != to.options.cluster && record.period_start < got.to.sent;
  return std::ranges::any_of(record.subscriptions, [&](const subscription& each) {
    if (each.queue == got.to.queue &&
        (may_have_refused(world, got.what, each) || may_have_refused(world, overtaker, each)))
      return true;
    return (each.queue == got.to.queue || is_new_behind_link) &&
           (may_have_missed(world, got.what, each) || may_have_missed(world, overtaker, each));
  });
}

void add_delivery_rules(checker& all) {
  all.add("intact", std::make_unique<intact_rule>());
  all.add("addressed", std::make_unique<addressed_rule>());
  all.add("at most once", std::make_unique<at_most_once_rule>());
  all.add("publisher order", std::make_unique<publisher_order_rule>());
}

}  // namespace wirebird::simulator
