#include "dataplane/broker/connection/output/output_trace.hh"

#include "dataplane/broker/connection/subscriber.hh"
#include "protocol/mqtt/packets.hh"

#include <string>

namespace wirebird::broker {

void trace_reply(const subscriber& to, std::string_view bytes) {
  if (to.terms().is_mqtt) return to.trace("->>", protocol::mqtt::describe(bytes));
  std::string_view line = bytes.substr(0, bytes.find("\r\n"));
  if (line.starts_with("INFO")) return;
  if (line == "+OK") line.remove_prefix(1);
  std::string text = "[" + std::string(line) + "]";
  std::erase(text, '\'');
  to.trace("->>", text);
}

void trace_delivery(const subscriber& to, std::string_view line) {
  to.trace("->>", "[" + std::string(line.substr(0, line.find("\r\n"))) + "]");
}

}  // namespace wirebird::broker
