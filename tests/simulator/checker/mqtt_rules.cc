// The promises of docs/mqtt.md. The rule "no loss" covers the subscriptions of one connection.
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <set>

namespace wirebird::simulator {

namespace {

/// The connections that have had one persistent session, in their order.
using mqtt_connections = std::vector<const mqtt_client*>;

std::vector<mqtt_connections> persistent_sessions(const simulation& world) {
  std::map<std::pair<std::string, std::string>, mqtt_connections> by_name;
  for (const auto& each : world.clients) {
    const auto* const device = dynamic_cast<const mqtt_client*>(each.get());
    if (device == nullptr || device->login.client_id.empty()) continue;
    mqtt_connections& session = by_name[{device->account, device->login.client_id}];
    if (device->login.is_clean)
      session.clear();
    else if (device->connack == 0U)
      session.push_back(device);
  }
  std::vector<mqtt_connections> sessions;
  for (auto& [name, each] : by_name)
    if (!each.empty()) sessions.push_back(std::move(each));
  return sessions;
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
    for (const auto& [subject, newest] : newest_values(record)) {
      if (newest == nullptr) continue;
      const bool is_stored = newest->confirmed || (newest->publisher->is_open() &&
                                                   world.count("mqtt_storage_errors") == 0);
      for (const subscription& to : record.subscriptions) {
        if (!is_stored || !to.qos || to.ended || to.sent < record.period_start ||
            to.owner->account != newest->publisher->account || !record.matches(*newest, to))
          continue;
        const message* last = nullptr;
        for (const mqtt_delivery& got : static_cast<const mqtt_client*>(to.owner)->received)
          if (got.what != nullptr && got.what->subject == subject) last = got.what;
        if (last != newest)
          return describe(*newest, to) + " is the newest value, but the client ends with " +
                 (last == nullptr ? "none" : describe(*last));
      }
    }
    return "";
  }
};

/// After a reconnect, the unacknowledged messages come before any new one, and in their order.
class redelivery_order_rule final : public rule {
  static std::string examine(const mqtt_connections& session) {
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
        else if (is_new && got.qos > 0)
          open.push_back(got.what);
      }
    }
    return "";
  }

  std::string at_rest(const simulation& world) const override {
    for (const mqtt_connections& each : persistent_sessions(world))
      if (std::string wrong = examine(each); !wrong.empty()) return wrong;
    return "";
  }
};

/// A persistent session gets each acknowledged message, on whichever connection.
class session_loss_rule final : public rule {
  static std::string examine(const history& record, const mqtt_connections& session) {
    std::set<const message*> seen;
    for (const mqtt_client* const device : session)
      for (const mqtt_delivery& got : device->received) seen.insert(got.what);
    std::map<std::string_view, const subscription*> filters;
    for (const subscription& each : record.subscriptions)
      if (std::ranges::count(session, each.owner) > 0) filters[each.subject] = &each;
    for (const auto& [subject, to] : filters) {
      if (to->qos == 0U || to->end_confirmed) continue;
      for (const message& sent : record.messages)
        if (sent.qos > 0U && sent.confirmed && to->confirmed < sent.sent && !seen.contains(&sent) &&
            sent.publisher->account == to->owner->account && record.matches(sent, *to))
          return describe(sent, *to) + " has reached no connection of the session";
    }
    return "";
  }

  std::string at_rest(const simulation& world) const override {
    for (const mqtt_connections& each : persistent_sessions(world))
      if (each.back()->is_open() && each.back()->acknowledges)
        if (std::string wrong = examine(world.record, each); !wrong.empty()) return wrong;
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
