// The promises of docs/mqtt.md. The rule "no loss" covers the subscriptions of one connection.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <ranges>
#include <set>

namespace wirebird::simulator {

namespace {

/// The connections that have asked for one persistent session, in their order.
using mqtt_connections = std::vector<const mqtt_client*>;

bool lets_session_expire(const mqtt_client* device) {
  return device->login.receive_maximum != 0 && device->login.session_expiry_seconds != UINT32_MAX;
}

std::vector<mqtt_connections> persistent_sessions(const simulation& world) {
  std::map<std::pair<std::string, std::string>, mqtt_connections> by_name;
  for (const auto& each : world.clients) {
    const auto* const device = dynamic_cast<const mqtt_client*>(each.get());
    if (device == nullptr || device->login.client_id.empty()) continue;
    mqtt_connections& session = by_name[{device->account, device->login.client_id}];
    const bool has_expired = device->connack == 0U && !device->has_session &&
                             std::ranges::any_of(session, lets_session_expire);
    if (device->login.is_clean || has_expired) session.clear();
    // The server also processes the input of a device that has not waited for its CONNACK.
    if (!device->login.is_clean && device->connack.value_or(0) == 0) session.push_back(device);
  }
  std::vector<mqtt_connections> sessions;
  for (auto& [name, each] : by_name)
    if (!each.empty()) sessions.push_back(std::move(each));
  return sessions;
}

/// returns: the last SUBSCRIBE of each filter that a connection of the session has sent.
std::vector<const subscription*> filters_of(const history& record,
                                            const mqtt_connections& session) {
  std::map<std::string_view, const subscription*> by_subject;
  for (const subscription& each : record.subscriptions)
    if (std::ranges::count(session, each.owner) > 0) by_subject[each.subject] = &each;
  return {std::from_range, std::views::values(by_subject)};
}

/// Whether the session must keep the message for this filter until a device acknowledges it.
bool must_keep(const simulation& world, const mqtt_connections& session, const message& sent,
               const subscription& to, std::string_view rule_name) {
  constexpr std::size_t header_bytes_max = 64;
  const auto removes = [&](const mqtt_client* device) {
    const std::size_t limit = device->login.packet_bytes_max;
    return device->has_unsubscribed(to) || (limit != 0 && sent.bytes + header_bytes_max > limit);
  };
  exceptions& known = world.checks.known();
  return sent.qos > 0U && to.qos > 0U && !to.is_refused && to.confirmed < sent.sent &&
         sent.publisher->account == to.owner->account && world.record.matches(sent, to) &&
         std::ranges::none_of(session, removes) && known.may_publish(sent) &&
         known.may_deliver(sent, to) && !known.is_waived(rule_name, sent, to);
}

/// A subscriber ends with the newest retained value of each topic that has one publisher and QoS.
class newest_value_rule final : public rule {
  /// returns: the last message of each such topic; null for the other topics.
  static std::map<std::string_view, const message*> newest_values(const history& record) {
    std::map<std::string_view, const message*> values;
    if (std::ranges::none_of(record.messages, &message::is_retained)) return values;
    for (const message& each : record.messages) {
      const message*& last = values.try_emplace(each.subject, &each).first->second;
      const bool is_ordered =
          last != nullptr && last->publisher == each.publisher && last->qos == each.qos;
      last = is_ordered && each.is_retained ? &each : nullptr;
    }
    return values;
  }

  std::string at_rest(const simulation& world) const override {
    const history& record = world.record;
    if (record.has_link_fault) return "";
    exceptions& known = world.checks.known();
    for (const auto& [subject, newest] : newest_values(record)) {
      if (newest == nullptr || newest->is_refused || !known.may_publish(*newest)) continue;
      const bool is_stored = newest->confirmed || (newest->publisher->is_open() &&
                                                   world.count("mqtt_storage_errors") == 0);
      for (const subscription& to : record.subscriptions) {
        if (!is_stored || !to.qos || to.ended || to.sent < record.period_start ||
            to.owner->account != newest->publisher->account || !record.matches(*newest, to))
          continue;
        const message* last = nullptr;
        for (const mqtt_delivery& got : static_cast<const mqtt_client*>(to.owner)->received)
          if (got.what != nullptr && got.what->subject == subject) last = got.what;
        if (last != newest && known.may_deliver(*newest, to) &&
            !known.is_waived("newest value", *newest, to))
          return describe(*newest, to) + " is the newest value, but the client ends with " +
                 (last == nullptr ? "none" : describe(*last));
      }
    }
    return "";
  }
};

/// After a reconnect, the unacknowledged messages come before any new one, and in their order.
class redelivery_order_rule final : public rule {
  static std::string examine(const simulation& world, const mqtt_connections& session) {
    const std::vector<const subscription*> filters = filters_of(world.record, session);
    const auto is_kept = [&](const message& sent) {
      return std::ranges::any_of(filters, [&](const subscription* each) {
        return must_keep(world, session, sent, *each, "redelivery order");
      });
    };
    std::vector<const message*> open;
    std::set<const message*> seen;
    for (const mqtt_client* const device : session) {
      std::vector<const message*> due = open;
      for (const mqtt_delivery& got : device->received) {
        if (got.what == nullptr || got.is_retained) continue;
        const bool is_new = seen.insert(got.what).second;
        const auto overtaken = std::ranges::find_if(
            due, [&](const message* each) { return is_new || each->subject == got.what->subject; });
        if (overtaken != due.end() && *overtaken != got.what &&
            (is_new || std::ranges::count(due, got.what) > 0))
          return describe(*device) + " got " + describe(*got.what) + " before " +
                 describe(**overtaken);
        std::erase(due, got.what);
        if (got.is_acknowledged)
          std::erase(open, got.what);
        else if (is_new && got.qos > 0 && is_kept(*got.what))
          open.push_back(got.what);
      }
    }
    return "";
  }

  std::string at_rest(const simulation& world) const override {
    for (const mqtt_connections& each : persistent_sessions(world))
      if (std::string wrong = examine(world, each); !wrong.empty()) return wrong;
    return "";
  }
};

/// A persistent session gets each acknowledged message, on whichever connection.
class session_loss_rule final : public rule {
  static std::string examine(const simulation& world, const mqtt_connections& session) {
    std::set<const message*> seen;
    for (const mqtt_client* const device : session)
      for (const mqtt_delivery& got : device->received) seen.insert(got.what);
    for (const subscription* const to : filters_of(world.record, session))
      for (const message& sent : world.record.messages)
        if (sent.confirmed && !sent.is_refused && !seen.contains(&sent) &&
            must_keep(world, session, sent, *to, "no loss in a session"))
          return describe(sent, *to) + " has reached no connection of the session";
    return "";
  }

  std::string at_rest(const simulation& world) const override {
    for (const mqtt_connections& each : persistent_sessions(world))
      if (each.back()->is_open() && each.back()->acknowledges)
        if (std::string wrong = examine(world, each); !wrong.empty()) return wrong;
    return "";
  }
};

}  // namespace

void add_mqtt_rules(checker& all) {
  all.add("newest value", std::make_unique<newest_value_rule>());
  all.add("redelivery order", std::make_unique<redelivery_order_rule>());
  all.add("no loss in a session", std::make_unique<session_loss_rule>());
}

}  // namespace wirebird::simulator
