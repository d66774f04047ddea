// Traced messages at the border between two accounts.
#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/trace/message_trace.hh"
#include "protocol/trace_headers.hh"

#include <string>

namespace wirebird::broker {

std::string account_bridge::headers_without_trace(std::string_view block) {
  return protocol::with_header(block, protocol::trace_destination_header, protocol::trace_disabled);
}

/// Other servers publish their events in the exporter's account, so the destination becomes a reply
/// subject that leads back.
std::string account_bridge::headers_for_exporter(const publication& message, std::string_view block,
                                                 const service_target& service,
                                                 const passage& way) {
  if (!service.offer->allows_trace) return headers_without_trace(block);
  const auto request = protocol::read_trace_request(block, false);
  const std::string_view destination =
      request ? request->destination : std::string_view(message.from.trace->destination());
  reply_mapping* const mapping =
      open_mapping(message, destination, with_.tenants[service.exporter], way);
  if (mapping == nullptr) return headers_without_trace(block);
  mapping->threshold = trace_reply_threshold;
  mapping->is_streamed = true;
  replies_.renew(*mapping, way.now);
  std::string subject;
  replies_.append_subject(subject, *mapping);
  const bool is_alone = !with_.names.is_clustered() && with_.linked.empty();
  if (is_alone) replies_.close(*mapping);  // no other server can answer
  return protocol::with_header(block, protocol::trace_destination_header, subject);
}

}  // namespace wirebird::broker
