// The deliveries to links that change the headers or the payload of a message.
#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/delivery/link_delivery.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/special_headers.hh"
#include "dataplane/broker/tenants/remote_accounts.hh"
#include "protocol/request_info.hh"
#include "protocol/route/gateway.hh"
#include "protocol/route/writer.hh"

#include <algorithm>
#include <cstdint>
#include <string>

namespace wirebird::broker {
namespace {

/// returns: no block at all if that header was the only one.
std::string without_requester(std::string_view block) {
  std::string kept;
  protocol::append_without_request_info(kept, block);
  return kept == "NATS/1.0\r\n\r\n" ? "" : kept;
}

/// returns: all messages of the item in the form that a link carries.
std::string text_on_link(const protocol::route_message_op& line, const publication& message) {
  std::string front(protocol::size_of_front(line), ' ');
  protocol::write_front(front.data(), line);
  std::string text;
  for (std::uint32_t i = 0; i < message.item.count; ++i) {
    const publication one = message.only(i);
    std::string pieces;
    text.append(front);
    if (line.has_headers) text.append(std::to_string(one.item.header_size)).append(" ");
    text.append(std::to_string(one.item.total_size)).append("\r\n");
    text.append(headers_of(one, pieces));
    pieces.clear();
    text.append(payload_of(one, pieces)).append("\r\n");
  }
  return text;
}

}  // namespace

bool link_delivery::write_edited_statsz(const target& at, const publication& message) {
  message_builder builder(with_.messages);
  bool is_taken = false;
  for (std::uint32_t i = 0; i < message.item.count; ++i) {
    std::optional<publication> event = message.only(i);
    std::string pieces;
    if (const auto payload = with_.batch.guard.call(at.link.system)
                                 ->edited(payload_of(*event, pieces), with_.batch.now))
      event = builder.make(at.subject, *payload);
    if (!event) {
      with_.counts.deliveries_no_memory.add();
      continue;
    }
    event->from = message.from;
    if (write(at, *event) != outcome::refused) is_taken = true;
  }
  return is_taken;
}

link_delivery::outcome link_delivery::write_with_requester(const target& at,
                                                           const publication& message) {
  if (!at.link.replaces_requester) return write(at, message);
  const protocol::batch_item& item = message.item;
  const bool reads_headers =
      !at.link.is_storage_engine || (at.link.api == nullptr && item.subject.starts_with("$JS."));
  std::string pieces;
  const std::string_view block = headers_of(message, pieces);
  if (at.link.api != nullptr) {
    api_request request{at.account, at.subject, item.reply, block,
                        publisher::connection_of(message.from)};
    if (at.connection.is_open() && !at.connection.lags() && !protocol::is_routed_reply(item.reply))
      request.text = [&] { return text_on_link(line_for(at, message), message); };
    if (!with_.batch.guard.call(at.link.api)->on_request(request, with_.batch.now))
      return outcome::taken;
  }
  if (!reads_headers || !protocol::mentions_request_info(block)) return write(at, message);

  const std::string_view account =
      at.link.remote_account.empty() ? at.account.name : at.link.remote_account;
  std::string headers(block);
  if (at.link.requesters != nullptr)
    headers =
        protocol::with_requester_account(block, at.link.requesters->of_requester(block, account));
  else if (!at.link.is_storage_engine)
    headers = protocol::with_requester_account(block, account);
  else
    headers = without_requester(block);
  message_builder builder(with_.messages);
  outcome best = outcome::refused;
  for (std::uint32_t i = 0; i < item.count; ++i) {
    const std::optional<publication> copy = builder.with_headers(message.only(i), headers);
    if (!copy) with_.counts.deliveries_no_memory.add();
    if (copy) best = std::max(best, write(at, *copy));
  }
  return best;
}

link_delivery::outcome link_delivery::write_with_headers(const target& at,
                                                         const publication& message,
                                                         std::string_view headers) {
  message_builder builder(with_.messages);
  const std::optional<publication> copy = builder.with_headers(message, headers);
  if (!copy) at.connection.on_delivery_failed(with_.batch.now);
  return copy ? write_with_requester(at, *copy) : outcome::refused;
}

bool link_delivery::write_traced(const target& at, const publication& message, bool ends_trace) {
  message_trace& trace = *message.from.trace;
  if (&at.account != message.from.account) trace.add_stream_export(at.account.name, at.subject);
  std::string pieces;
  const std::string_view block = headers_of(message, pieces);
  if (ends_trace)
    return trace.is_trace_only() ||
           write_with_headers(at, message, without_trace(block)) != outcome::refused;
  if (trace_collector* const engine = at.link.engine_trace) {
    const auto headers =
        with_.batch.guard.call(engine)->begin(trace, at.account, block, with_.batch.now);
    if (!headers) return false;
    const outcome written = write_with_headers(at, message, *headers);
    if (written != outcome::taken)
      with_.batch.guard.call(engine)->cancel(
          trace, "Not delivered because the storage engine is down or too slow");
    return written != outcome::refused;
  }
  const std::string hop = trace.next_hop();
  const bool can_trace = at.connection.terms().traces && at.connection.terms().headers;
  const auto note = [&](std::string_view error) {
    trace.add_egress({.to = at.link.traced(at.connection.identity()), .hop = hop, .error = error});
  };
  if (!can_trace && trace.is_trace_only()) {
    note("Not delivered because remote does not support message tracing");
    return false;
  }
  const outcome written = write_with_headers(
      at, message, protocol::with_header(block, protocol::trace_hop_header, hop));
  if (written == outcome::refused)
    note(egress_closed);
  else if (written == outcome::dropped)
    note("Not delivered because fast producer not stalled and consumer is slow");
  else
    note(can_trace ? ""
                   : "Message delivered but remote does not support message tracing so no trace "
                     "event generated from there");
  return written != outcome::refused;
}

}  // namespace wirebird::broker
