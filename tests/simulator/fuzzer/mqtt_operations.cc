// The operations of MQTT clients. The checker follows the client in the first slot. The others also
// have lasting sessions, wills and shared subscriptions.
#include "tests/simulator/fuzzer/fuzzed_run.hh"

namespace wirebird::simulator::fuzzer {

namespace {

using namespace std::string_literals;

std::string any_properties(choices& draw, const std::string& response_topic) {
  const std::string response =
      "\x08\0"s + static_cast<char>(response_topic.size()) + response_topic;
  return draw.among({""s, ""s, "\x26\0\1k\0\1v"s,  // a user property
                     response + "\x09\0\2id"s,     // a response topic and correlation data
                     "\x02\0\0\0\1"s,              // an expiry after one second
                     "\x23\0\1"s,                  // a topic alias
                     "\x01\1\x03\0\4text"s});      // a payload format and a content type
}

}  // namespace

mqtt_client& fuzzed_run::any_device(choices& draw) {
  const unsigned slot = draw.below(device_slots);
  mqtt_client*& found = devices_.at(slot);
  if (found == nullptr || (!found->is_open() && all_clients_.size() < clients_max)) {
    choices defaults(slot == 2 ? 0x113 : slot);
    open_device(slot, defaults);
  }
  return *found;
}

void fuzzed_run::open_device(unsigned slot, choices& draw) {
  const unsigned place = draw.below(client_slots);
  mqtt_options session{.receive_maximum = draw.among<std::uint16_t>({0, 100, 1}),
                       .is_checked = slot == 0};
  if (!session.is_checked) {
    session.client_id = "shared" + std::to_string(slot);
    session.is_clean = !draw.one_in(2);
    const unsigned property = draw.below(4);
    session.session_expiry_seconds = std::array{5U, 0U, UINT32_MAX, 0U}.at(property);
    if (property == 3) session.packet_bytes_max = 1024;
    session.will_topic = draw.among({"", "a/x"});
    session.will_qos = draw.below(3);
  }
  const std::size_t node = sim_[node_for(place)].options.has_mqtt ? node_for(place) : 0;
  devices_.at(slot) = &sim_.connect_as<mqtt_client>(node, options_for(place, node), session);
  adopt(*devices_.at(slot), place % user_count);
  devices_.at(slot)->on_unrecorded = [this](const subscription& to, std::string_view subject,
                                            std::string_view payload) {
    if (audit_) audit_->on_unrecorded(to, subject, payload);
  };
  // The server's own messages, and a will, reach NATS subscriptions at times that no client knows.
  waivers_.on_unrecorded("$MQTT.>", true);
  if (!session.will_topic.empty()) waivers_.on_unrecorded("a.x", true);
}

/// A client with the ID of an earlier one takes its session over.
void fuzzed_run::mqtt_connect(choices& draw) {
  const unsigned slot = draw.below(device_slots);
  if (all_clients_.size() < clients_max) open_device(slot, draw);
}

void fuzzed_run::mqtt_subscribe(choices& draw) {
  mqtt_client& device = any_device(draw);
  std::string filter =
      draw.among({"a/x", "a/+", "b/x", "+/+", "imported/a/+", "service/+", "a/#", "#"});
  const auto group = draw.among<std::string>({"", "", "$share/devices/", "$share/devices~token2/"});
  // A PUBLISH does not name its filter, so the checker needs filters that do not overlap.
  if (device.login.is_checked)
    filter = filter.starts_with("a/") ? "a/+" : "b/x";
  else if (has(feature::queue_groups))
    filter.insert(0, group);
  if (!device.login.is_checked) waivers_.on_unrecorded_subscription(device);
  const unsigned qos = draw.below(3);
  if (draw.one_in(3) && !device.login.is_checked && device.has_filter(filter))
    device.unsubscribe(filter);
  else if (!device.login.is_checked || !device.has_filter(filter))
    device.subscribe(filter, qos);
}

void fuzzed_run::mqtt_publish(choices& draw) {
  mqtt_client& device = any_device(draw);
  const std::string topic = draw.among({"a/x", "a/y", "b/x", "a/x", "remote/service/0", "old/x"});
  const unsigned qos = draw.below(3);
  const bool retains = draw.one_in(4);
  const std::size_t bytes = any_size(draw);
  // As in publish_special(), no recorded message may become a response across a gateway.
  const std::string properties =
      any_properties(draw, device.home.options.has_gateways ? "b/reply" : "b/x");
  const bool is_recorded = device.login.is_checked && topic[1] == '/';
  if (!is_recorded) waivers_.on_unrecorded(">");
  if (!is_recorded && retains) waivers_.on_unrecorded_value();
  for (unsigned left = draw.among({1U, 1U, 3U, 20U}); left > 0 && may_send(bytes); --left) {
    if (is_recorded)
      device.publish(topic, qos, retains, bytes);
    else
      device.publish_unrecorded(topic, qos, retains, std::string(bytes, 'x'), properties);
  }
}

void fuzzed_run::mqtt_misbehave(choices& draw) {
  mqtt_client& device = any_device(draw);
  switch (draw.below(6)) {
    case 0: return device.flush();
    case 1: return device.disconnect();
    case 2: return device.reset();
    case 3: return device.stop_reading();
    case 4: return device.resume_reading();
    default:
      if (!device.acknowledges) return device.resume_acknowledging();
      device.acknowledges = false;
  }
}

}  // namespace wirebird::simulator::fuzzer
