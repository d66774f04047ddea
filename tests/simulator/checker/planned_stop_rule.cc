#include "tests/simulator/simulation.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

bool stays(const client& one) {
  return one.is_open() && !one.home.is_leaving();
}

/// Whether no gateway or leaf connection between the two can have ended with a node.
bool has_lasting_path(const node& from, const node& to) {
  const auto has_lost_link = [](const node& one) {
    return (one.options.hub || one.options.has_gateways) && !one.closed_links.empty();
  };
  return from.options.cluster == to.options.cluster || (!has_lost_link(from) && !has_lost_link(to));
}

/// A planned stop loses no request to a queue group that has a member on a node that stays, if the
/// service answers within the grace period.
class planned_stop_rule final : public rule {
  [[nodiscard]] std::string at_rest(const simulation& world) const override {
    const history& record = world.record;
    if (!record.planned_grace) return "";
    exceptions& known = world.checks.known();
    const duration grace = *record.planned_grace;
    const auto is_at_fault = [grace](const subscription* member) {
      return member->response_delay.value_or(duration::max()) > grace ||
             (member->ended && !member->owner->was_closed());
    };
    for (const subscription& member : record.subscriptions) {
      if (member.queue.empty() || member.ended || !stays(*member.owner)) continue;
      for (std::size_t i = record.first_message; i < record.messages.size(); ++i) {
        const message& sent = record.messages[i];
        if (sent.inbox != nullptr && !sent.inbox->ended && sent.responses == 0 &&
            member.confirmed < record.period_start && stays(*sent.publisher) &&
            record.matches(sent, member) && std::ranges::none_of(sent.members, is_at_fault) &&
            has_lasting_path(sent.publisher->home, member.owner->home) && known.may_publish(sent) &&
            known.may_deliver(sent, member) && !known.is_waived("planned stop", sent, member))
          return describe(sent) + " got no answer, although " + describe(*member.owner) + " stays";
      }
    }
    return "";
  }
};

}  // namespace

void add_planned_stop_rule(checker& all) {
  all.add("planned stop", std::make_unique<planned_stop_rule>());
}

}  // namespace wirebird::simulator
