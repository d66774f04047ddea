// The deliveries of a traced message, which note what happens to it.
#include "dataplane/broker/publish/delivery.hh"
#include "dataplane/broker/publish/link_output.hh"
#include "dataplane/broker/publish/route_delivery.hh"
#include "dataplane/broker/publish/run_builder.hh"
#include "dataplane/broker/subjects/shadow.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "dataplane/broker/tenants/remote_accounts.hh"
#include "dataplane/broker/trace/message_trace.hh"
#include "protocol/trace_headers.hh"

#include <cstdint>
#include <string>

namespace wirebird::broker {

namespace {

constexpr std::string_view egress_closed = "Not delivered because client is closed";

/// returns: no block at all if that header was the only one.
std::string without_requester(std::string_view block) {
  std::string kept;
  append_without_request_info(kept, block);
  return kept == "NATS/1.0\r\n\r\n" ? "" : kept;
}

}  // namespace

message_set delivery::deliver_traced(subscription& found) {
  message_trace& trace = *message_.from.trace;
  subscription* by = &found;
  std::string_view subject = message_.run.subject();
  const account_state& account = *found.owner->terms().account;
  bool is_listed = !found.owner->terms().is_control;
  if (found.is_shadow) {
    const shadow_source source = source_of(found);
    subject = source.rule->to_importer.apply(subject, state_.subject_buffer);
    if (message_.from.is_imported || subject.empty()) return 0;
    trace.add_stream_export(account.name, subject);
    by = source.original;
    is_listed = is_listed && source.rule->allows_trace;
  }
  // A delivery may end the subscription, and with it the texts in the table.
  const std::string pattern(plain_subject(found.subject->text()));
  const std::string queue(found.group == nullptr ? std::string_view() : found.group->text());
  const subscriber& target = *by->owner;
  std::string_view error;
  if (&target == message_.from.here && !target.terms().echo)
    error = "Not delivered because of no echo";
  else if (is_denied(*by, subject, message_.run[0]))
    error = "Not delivered because subscription denies this subject";
  const bool is_taken = trace.is_trace_only() ? error.empty() && target.is_open()
                                              : deliver_checked(*by, subject, 0, 1) != 0;
  if (!is_taken && error.empty()) error = egress_closed;
  if (is_listed)
    trace.add_egress({.to = target.identity(),
                      .account = account.id == trace.record().account ? "" : account.name,
                      .subscription = pattern,
                      .queue = queue,
                      .error = error});
  return is_taken ? all_ : 0;
}

message_set route_delivery::to_with_header(const target& at, bool plain,
                                           std::span<const chosen_group> groups, std::string& names,
                                           std::string_view header, std::string_view value) {
  std::string pieces;
  run_builder builder(flow_);
  builder.begin(message_.run.subject());
  if (!builder.add(message_, 0, message_.run.reply(0),
                   protocol::with_header(headers_of(message_, 0, pieces), header, value))) {
    at.link.connection->on_delivery_failed(now_);
    return 0;
  }
  publication copy = builder.finish(message_);
  copy.from.trace = nullptr;
  return route_delivery(flow_, copy, 1, now_).to(at, plain, groups, names);
}

message_set route_delivery::to_traced(const target& at, bool plain,
                                      std::span<const chosen_group> groups, std::string& names) {
  message_trace& trace = *message_.from.trace;
  if (at.link.connection == nullptr) return 0;
  if (&at.account != message_.from.account) trace.add_stream_export(at.account.name, at.subject);
  if (at.ends_trace) {
    if (trace.is_trace_only()) return first_messages(1);
    return to_with_header(at, plain, groups, names, protocol::trace_destination_header,
                          protocol::trace_disabled);
  }
  const subscriber& route = *at.link.connection;
  const std::string hop = trace.next_hop();
  const bool can_trace = route.terms().traces && route.terms().headers;
  const auto note = [&](std::string_view error) {
    trace.add_egress({.to = route.identity(), .hop = hop, .error = error});
  };
  if (!can_trace && trace.is_trace_only()) {
    note("Not delivered because remote does not support message tracing");
    return 0;
  }
  const message_set taken =
      to_with_header(at, plain, groups, names, protocol::trace_hop_header, hop);
  if (taken == 0)
    note(egress_closed);
  else
    note(can_trace ? ""
                   : "Message delivered but remote does not support message tracing so no trace "
                     "event generated from there");
  return taken;
}

message_set route_delivery::to_other_account(const target& at, bool plain,
                                             std::span<const chosen_group> groups,
                                             std::string& names) {
  std::string pieces;
  const std::size_t size_max =
      at.link.has_payload_limit ? at.account.limits.max_payload : UINT32_MAX;
  message_set answered = 0;
  for (std::size_t i = 0; at.link.api != nullptr && i < message_.run.size(); ++i)
    if (!at.link.api->on_request(message_.run.subject(), message_.run.reply(i),
                                 headers_of(message_, i, pieces), now_))
      answered |= message_set{1} << i;
  const bool is_api = at.link.is_storage_engine && at.link.api == nullptr &&
                      message_.run.subject().starts_with("$JS.");
  const bool reads_headers = message_.run.has_headers() && (is_api || !at.link.is_storage_engine);
  bool changes = answered != 0;
  for (std::size_t i = 0; i < message_.run.size() && !changes; ++i)
    changes = message_.run[i].total_size > size_max ||
              (reads_headers && mentions_request_info(headers_of(message_, i, pieces)));
  if (!changes) return write(at, plain, groups, names);
  const std::string_view account =
      at.link.remote_account.empty() ? at.account.name : at.link.remote_account;
  message_set taken = answered;
  std::vector<chosen_group> own_groups;
  run_builder builder(flow_);
  for (std::size_t i = 0; i < message_.run.size(); ++i) {
    if ((answered >> i & 1) != 0) continue;
    own_groups.clear();
    for (const chosen_group& one : groups)
      if ((one.messages >> i & 1) != 0) own_groups.push_back({one.name, 1});
    if (!plain && own_groups.empty()) continue;
    builder.begin(message_.run.subject());
    const std::string_view block = headers_of(message_, i, pieces);
    const std::size_t size = message_.run[i].total_size;
    std::string headers(block);
    if (at.link.requesters != nullptr)
      headers = with_requester_account(block, at.link.requesters->of_requester(block, account));
    else if (!at.link.is_storage_engine)
      headers = with_requester_account(block, account);
    else if ((is_api || size > size_max) && mentions_request_info(block))
      headers = at.link.api != nullptr ? at.link.api->shortened(block) : without_requester(block);
    if (size - block.size() + headers.size() > size_max) {
      flow_.counts.import_messages_lost.add();
      continue;
    }
    if (!builder.add(message_, i, message_.run.reply(i), headers)) {
      flow_.counts.deliveries_no_memory.add();
      continue;
    }
    publication copy = builder.finish(message_);
    taken |= route_delivery(flow_, copy, 1, now_).write(at, plain, own_groups, names) << i;
  }
  return taken;
}

}  // namespace wirebird::broker
