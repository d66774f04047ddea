#pragma once

#include "dataplane/mqtt/mqtt_session.hh"
#include "tests/mqtt/unit/fake_broker.hh"

/// A client and a fixture for the tests of sessions.
namespace wirebird::mqtt::test {

using namespace std::string_literals;

inline std::string field(const std::string& text) {
  return std::string{'\0', static_cast<char>(text.size())} + text;
}
inline std::string packet(unsigned first, const std::string& body) {
  return std::string{static_cast<char>(first), static_cast<char>(body.size())} + body;
}
inline std::string connack(bool has_session) {
  return connack_packet(version::v3_1_1, has_session, {});
}
inline std::string publish(publish_flags flags, std::uint16_t id, std::string_view payload) {
  std::string bytes;
  append_publish(bytes, flags, id, "t", payload);
  return bytes;
}

/// An MQTT 3.1.1 client with the will `gone`.
struct device {
  device(mqtt_service& service, fake_worker& worker, bool is_clean,
         const std::string& id = "device") {
    auto made = std::make_unique<fake_port>(worker);
    port = made.get();
    dialect = service.accept(std::move(made));
    port->dialect = dialect.get();
    const std::string level_flags_keep_alive{4, static_cast<char>(is_clean ? 6 : 4), 0, 60};
    first_answer = send(packet(
        0x10, field("MQTT") + level_flags_keep_alive + field(id) + field("will") + field("gone")));
  }

  /// returns: what the server has sent since the last call.
  std::string send(const std::string& bytes = {}, duration wait = 10ms) const {
    port->input += bytes;
    port->read();
    port->worker.run(wait);
    std::string taken = std::exchange(port->output, {});
    dialect->on_output_taken();
    return taken;
  }
  std::string subscribe(char qos, const std::string& filter = "t") const {
    return send(packet(0x82, "\0\1"s + field(filter) + qos));
  }

  fake_port* port;
  std::unique_ptr<broker::client_dialect> dialect;
  std::string first_answer;
};

struct sessions : testing::Test {
  device connect(bool is_clean = true) { return {service, worker, is_clean}; }
  /// The only consumer delivers the message with this sequence.
  void deliver(unsigned sequence, std::string_view payload, unsigned deliveries = 1) {
    const auto& [name, subject] = *worker.jetstream.consumers.begin();
    const std::string reply = "$JS.ACK.$MQTT_msgs." + name + "." + std::to_string(deliveries) +
                              "." + std::to_string(sequence) + ".1.1.0";
    worker.route({subject, payload, publish_headers(1), reply}, nullptr, "$MQTT.msgs.t");
  }
  /// The fan-out offers the live copy. returns: whether the session has taken it.
  bool offer(const device& to, std::string_view payload, bool is_forwarded) {
    const std::string_view headers =
        is_forwarded ? "NATS/1.0\r\nNmqtt-Pub: 1\r\n\r\n" : publish_headers(1);
    worker.is_in_fanout = true;
    const bool is_taken =
        to.dialect->offer({{"t", {"t", payload, headers}}, 1, 0, !is_forwarded, false, false});
    worker.is_in_fanout = false;
    return is_taken;
  }
  std::size_t count(std::string_view filter) const { return worker.jetstream.find(filter).size(); }
  /// returns: how often the server has restarted `ack_wait` for this sequence.
  std::ptrdiff_t extensions_of(unsigned sequence) const {
    const std::string end =
        "." + std::to_string(sequence) + ".1.1.0 " + std::string(progress_report);
    return std::ranges::count_if(worker.jetstream.acknowledgements,
                                 [&end](const std::string& each) { return each.ends_with(end); });
  }

  fake_worker worker;
  mqtt_service service{worker};
};

}  // namespace wirebird::mqtt::test
