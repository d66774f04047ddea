#include "client/protocol_check.hh"

#include "client/channel/tls_channel.hh"

namespace wirebird::client {

namespace {

/// The empty line ends an HTTP request.
constexpr std::string_view ping_probe = "PING\r\n\r\n";
/// A CONNECT with the protocol level 99, which a broker refuses with a CONNACK before any login.
constexpr std::string_view mqtt_probe{"\x10\x0c\0\x04MQTT\x63\x02\0\0\0\0", 14};
constexpr char mqtt_connack = 0x20;

}  // namespace

void protocol_check::poll() {
  while (stage_ != stage::finished) {
    const bool is_mqtt = stage_ == stage::mqtt;
    std::optional<std::string> line;
    try {
      if (!probe_)
        probe_ = std::make_unique<port_probe>(to_, is_mqtt ? mqtt_probe : ping_probe,
                                              stage_ == stage::tls);
      line = probe_->poll();
      if (!line) return;
    } catch (const ignored_handshake&) {
      stage_ = stage::mqtt;
    } catch (const failure&) {
      // A refused connection or a TLS alert proves nothing about the protocol.
      stage_ = stage::finished;
    }
    probe_.reset();
    if (!line) continue;
    if (is_mqtt)
      check_mqtt_reply(*line);
    else
      check_ping_reply(*line);
  }
}

void protocol_check::check_ping_reply(const std::string& line) {
  const bool uses_tls = stage_ == stage::tls;
  const bool is_text = !line.empty() && line.front() >= ' ';
  if (line.starts_with("HTTP/"))
    fail(uses_tls ? " speaks HTTPS, not NATS" : " speaks HTTP, not NATS", line);
  if (is_text && !line.starts_with("INFO") && !line.starts_with("-ERR"))
    fail(" does not speak NATS", line);
  // A server that waits for a TLS handshake closes a plain connection or sends a binary alert.
  accepts_tls_first_ = uses_tls;
  stage_ = is_text || uses_tls ? stage::finished : stage::tls;
}

void protocol_check::check_mqtt_reply(const std::string& answer) {
  stage_ = stage::finished;
  if (answer.starts_with(mqtt_connack)) fail(" speaks MQTT, not NATS", "");
  if (answer.empty())
    settings_.on_doubtful_port(to_.text() +
                               " does not speak NATS, unless it is overloaded or expects a PROXY "
                               "header; still waiting for its greeting");
}

void protocol_check::fail(const char* finding, const std::string& line) const {
  throw failure(cause::protocol,
                to_.text() + finding + "; name the client port, which is usually 4222",
                line.substr(0, 200));
}

}  // namespace wirebird::client
