// The numbers are those of the guarantees in docs/architecture.md.
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

namespace wirebird::simulator {

namespace {

using subscription_list = std::vector<const subscription*>;

/// Finds the subscriptions of the period that match a message.
class audience_index {
 public:
  explicit audience_index(const history& record) : record_(record) {
    for (const subscription& each : record.subscriptions)
      if (each.request == nullptr && !was_gone_in_period(record, each)) all_.push_back(&each);
  }

  const subscription_list& of(const message& sent) {
    const std::size_t excluded =
        sent.publisher->options.has_echo ? SIZE_MAX : sent.publisher->number;
    const auto [found, is_new] =
        known_.try_emplace({excluded, sent.publisher->account, sent.subject});
    if (!is_new) return found->second;
    // A response may take a path that leads to its inbox only.
    const subscription_list inbox{sent.response_to != nullptr ? sent.response_to->inbox : nullptr};
    for (const subscription* const each : sent.response_to != nullptr ? inbox : all_)
      if (record_.matches(sent, *each)) found->second.push_back(each);
    return found->second;
  }

 private:
  const history& record_;
  subscription_list all_;
  std::map<std::tuple<std::size_t, std::string_view, std::string_view>, subscription_list> known_;
};

bool is_in_group(const subscription& one, const subscription& member) {
  return one.queue == member.queue && one.owner->account == member.owner->account;
}

/// Whether the message may have been on its way to this subscription when it or its path ended.
bool may_have_taken(const history& record, const message& sent, const subscription& to) {
  const bool is_local = &sent.publisher->home == &to.owner->home;
  return !to.owner->is_open() || (!is_local && (to.ended || record.has_link_fault));
}

/// Whether the publisher's node takes this subscription for a receiver, although the subscriber's
/// permissions deny the message. As in nats-server, a link announces subjects without deny rules.
bool is_denied_behind_link(const simulation& world, const message& sent, const subscription& to) {
  return &sent.publisher->home != &to.owner->home && !world.checks.known().may_deliver(sent, to);
}

/// A rule that allows as many losses in a period as the servers have counted.
class counted_loss_rule : public rule {
 protected:
  counted_loss_rule(std::string_view name, std::vector<const char*> reasons)
      : name_(name), reasons_(std::move(reasons)) {}

  struct losses {
    void add(const message& sent, const subscription& to) {
      if (is_waived(sent, to)) return;
      // A service import passes on one response, so the others cannot be lost as well.
      const bool is_imported =
          to.request != nullptr && sent.publisher->account != to.owner->account;
      if (is_imported && !imported_inboxes.insert(&to).second) return;
      if (count++ == 0) first = describe(sent, to);
    }
    [[nodiscard]] bool is_waived(const message& sent, const subscription& to) const {
      return known.is_waived(rule_name, sent, to);
    }
    exceptions& known;
    std::string_view rule_name;
    std::uint64_t count = 0;
    std::string first{};
    std::set<const subscription*> imported_inboxes{};
  };
  /// Adds the losses of one message. returns: a violation of another kind, or an empty text.
  virtual std::string examine(const simulation&, const message&, audience_index&,
                              losses&) const = 0;

 private:
  std::string at_rest(const simulation& world) const override {
    const history& record = world.record;
    audience_index audiences(record);
    losses lost{world.checks.known(), name_};
    for (std::size_t i = record.first_message; i < record.messages.size(); ++i) {
      const message& sent = record.messages[i];
      if (!must_be_processed(sent) || !world.checks.known().may_publish(sent)) continue;
      if (const std::string wrong = examine(world, sent, audiences, lost); !wrong.empty())
        return describe(sent) + " " + wrong;
    }
    if (lost.count == 0 || lost.count <= counted(world) - counted_before_) return "";
    return std::to_string(lost.count) + " are missing and " +
           std::to_string(counted(world) - counted_before_) + " are counted; the first is " +
           lost.first;
  }
  void on_new_period(const simulation& world) override { counted_before_ = counted(world); }
  [[nodiscard]] std::uint64_t counted(const simulation& world) const {
    std::uint64_t sum = 0;
    for (const char* const each : reasons_) sum += world.count(each);
    return sum;
  }

  std::string_view name_;
  std::vector<const char*> reasons_;
  std::uint64_t counted_before_ = 0;
};

/// Guarantees 4, 5 and 7 for plain subscriptions.
class no_loss_rule final : public counted_loss_rule {
 public:
  no_loss_rule()
      : counted_loss_rule(
            "no loss", {"policy_dropped_msgs", "deliveries_no_memory", "worker_messages_no_memory",
                        "import_messages_lost", "policy_conflated_msgs"}) {}

 private:
  std::string examine(const simulation& world, const message& sent, audience_index& audiences,
                      losses& lost) const override {
    for (const subscription* const to : audiences.of(sent))
      if (to->queue.empty() && !to->has(sent) && is_owed(world, sent, *to)) lost.add(sent, *to);
    return "";
  }
};

/// The same for queue groups, which also prefer the publisher's cluster.
class queue_group_rule final : public counted_loss_rule {
 public:
  queue_group_rule() : counted_loss_rule("queue groups", {"policy_dropped_msgs"}) {}

 private:
  std::string examine(const simulation& world, const message& sent, audience_index& audiences,
                      losses& lost) const override {
    const subscription_list& audience = audiences.of(sent);
    subscription_list unserved;
    for (const subscription* const member : audience) {
      if (member->queue.empty() || !is_owed(world, sent, *member)) continue;
      const auto is_fellow = [member](const subscription* each) {
        return is_in_group(*each, *member);
      };
      const auto any_fellow = [&](const auto& holds) {
        return std::ranges::any_of(
            audience, [&](const subscription* each) { return is_fellow(each) && holds(*each); });
      };
      if (const auto served = std::ranges::find_if(sent.members, is_fellow);
          served != sent.members.end()) {
        const unsigned origin = sent.publisher->home.options.cluster;
        if (member->owner->home.options.cluster == origin &&
            (*served)->owner->home.options.cluster != origin &&
            !any_fellow([&](const subscription& each) {
              return each.ended || world.record.period_start < each.sent;
            }) &&
            !world.record.has_link_fault && !may_have_refused(world, sent, *member) &&
            !lost.is_waived(sent, *member))
          return "has left a cluster with a member of " + member->queue;
      } else if (std::ranges::none_of(unserved, is_fellow) &&
                 !any_fellow([&](const subscription& each) {
                   return may_have_taken(world.record, sent, each) || lost.is_waived(sent, each);
                 })) {
        unserved.push_back(member);
        lost.add(sent, *member);
      }
    }
    return "";
  }
};

/// A request is either delivered or gets one 503.
class no_responders_rule final : public counted_loss_rule {
 public:
  no_responders_rule()
      : counted_loss_rule("no responders",
                          {"worker_notices_lost", "no_responders_skipped", "policy_dropped_msgs"}) {
  }

 private:
  std::string examine(const simulation& world, const message& sent, audience_index& audiences,
                      losses& lost) const override {
    if (sent.inbox == nullptr) return "";
    if (sent.no_responders > 1) return "got more than one 503";
    if (sent.no_responders == 1) return sent.first_delivered ? "was delivered and got a 503" : "";
    if (!sent.first_delivered && !sent.inbox->ended &&
        std::ranges::none_of(audiences.of(sent), [&](const subscription* each) {
          return may_have_taken(world.record, sent, *each) ||
                 is_denied_behind_link(world, sent, *each) || lost.is_waived(sent, *each);
        }))
      lost.add(sent, *sent.inbox);
    return "";
  }
};

/// Guarantee 6: whatever one connection does, the worker soon returns to the others.
class iteration_rule final : public rule {
  std::string at_rest(const simulation& world) const override {
    for (const auto& each : world.nodes)
      if (each->longest_iteration() > world.time.costs.bound(1ms))
        return "an iteration of " + each->name + " took " +
               std::to_string(each->longest_iteration() / 1us) + " us";
    return "";
  }
};

}  // namespace

bool must_be_processed(const message& sent) {
  const client& from = *sent.publisher;
  if (sent.confirmed || sent.first_delivered || from.is_open()) return true;
  if (sent.stream_end > from.acknowledged_bytes() || from.was_closed() || from.home.is_leaving())
    return false;
  // A client that has left first does not learn that its server has refused or closed it, which
  // discards its input. After these reasons, the input is still processed.
  constexpr std::array<std::string_view, 5> draining{"", "Client Closed", "Read Error",
                                                     "Write Error", "Stale Connection"};
  return !from.may_be_closed || std::ranges::count(draining, from.close_reason()) > 0;
}

bool is_owed(const simulation& world, const message& sent, const subscription& to) {
  const history& record = world.record;
  const bool is_local = &sent.publisher->home == &to.owner->home;
  if (to.ended || (!is_local && record.has_link_fault)) return false;
  if (!world.checks.known().may_deliver(sent, to) || is_denied(world, sent, to)) return false;
  // If storage fails, an unacknowledged MQTT message may reach only some subscribers.
  if (sent.qos > 0U && !sent.confirmed && sent.publisher->was_closed()) return false;
  if (to.sent < record.period_start) return true;
  // A service import passes on the first response only.
  if (to.request != nullptr)
    return sent.publisher->account == to.owner->account || to.received == 0;
  return is_local && (to.owner == sent.publisher ? to.sent : to.confirmed) < sent.sent;
}

void add_progress_rules(checker& all) {
  all.add("no loss", std::make_unique<no_loss_rule>());
  all.add("queue groups", std::make_unique<queue_group_rule>());
  all.add("no responders", std::make_unique<no_responders_rule>());
  all.add("short iterations", std::make_unique<iteration_rule>());
}

}  // namespace wirebird::simulator
