#include "dataplane/broker/tracing/tracer.hh"

#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/message/special_headers.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/headers.hh"
#include "protocol/json_writer.hh"
#include "protocol/mapping/subject_transform.hh"
#include "protocol/rfc3339.hh"
#include "protocol/server_description.hh"
#include "protocol/subject.hh"

#include <map>
#include <utility>

namespace wirebird::broker {

namespace {

bool is_trace_destination(std::string_view subject) noexcept {
  return subject.size() <= control_line_bytes_max && protocol::is_valid_pattern(subject) &&
         !protocol::has_wildcard(subject);
}

/// The JSON object `request` of an event.
std::string describe_traced_message(std::string_view block, std::size_t size) {
  std::map<std::string_view, std::vector<std::string>> by_name;
  for (const protocol::headers::pair& each :
       protocol::headers(block.substr(0, traced_header_bytes_max)))
    if (!each.value.empty()) by_name[each.name].emplace_back(each.value);
  protocol::json_object_writer headers;
  for (const auto& [name, values] : by_name) headers.add(name, values);
  protocol::json_object_writer request;
  request.add("header", std::move(headers));
  request.add("msgsize", size);
  return std::move(request).finish();
}

}  // namespace

tracer::~tracer() {
  for (const auto& each : traces_) static_cast<void>(each->finish());
}

std::optional<protocol::trace_request> tracer::read_request(const publication& message,
                                                            bool is_from_client) {
  const account_state& account = *message.from.account;
  const bool by_trace_parent = traces_by_trace_parent(account);
  std::string pieces;
  const std::string_view block = headers_of(message, pieces);
  if (!protocol::read_trace_request(block, by_trace_parent)) return std::nullopt;
  headers_ = block;
  auto request = protocol::read_trace_request(headers_, by_trace_parent);
  if (!request) return std::nullopt;
  if (is_from_client) request->hop = {};
  if (request->destination.empty() && !request->names_account) {
    // Only the first server samples.
    const accounts::message_trace& rule = account.defined->trace;
    if (!is_from_client || with_.choices.chance(rule.sampling, 100))
      request->destination = rule.destination;
  } else if (request->names_account || !is_trace_destination(request->destination)) {
    with_.counts.traces_skipped.add();
    request->destination = {};
  }
  return request;
}

bool tracer::begin(publication& message, const protocol::trace_request& request,
                   const client_identity& from, instant now) {
  const bool is_wanted = !request.destination.empty();
  if (!is_wanted || with_.heap.is_full()) {
    if (is_wanted) with_.counts.traces_skipped.add();
    return !request.is_trace_only && set_destination(message, protocol::trace_disabled);
  }
  const std::size_t size = message.item.content_bytes();
  if (request.is_ambiguous && !set_destination(message, request.destination)) return false;
  auto record = std::make_unique<trace_record>();
  record->account = message.from.account->id;
  record->destination = request.destination;
  record->hop = request.hop.substr(0, traced_hop_bytes_max);
  record->is_trace_only = request.is_trace_only;
  if (headers_.size() > traced_header_bytes_max) with_.counts.traces_cut.add();
  record->request = describe_traced_message(headers_, size);
  join(message, *record.release(), now);
  arriving_ = message.from.trace;
  arriving_->add_ingress(from, message.from.account->name, message.item.subject);
  return true;
}

bool tracer::set_destination(publication& message, std::string_view destination) {
  std::optional<publication> copy = with_.builder.with_headers(
      message, protocol::with_header(headers_, protocol::trace_destination_header, destination));
  if (!copy) {
    with_.counts.deliveries_no_memory.add();
    return false;
  }
  message = std::move(*copy);
  return true;
}

void tracer::on_refusal(std::string_view text) {
  if (arriving_ != nullptr) std::exchange(arriving_, nullptr)->set_ingress_error(text);
}

void tracer::join(publication& message, trace_record& record, instant now) {
  message.from.trace =
      traces_.emplace_back(std::make_unique<message_trace>(record, time_of(now))).get();
  message.from.needs_checks = true;
}

[[gnu::noinline]] void tracer::settle(instant now) {
  arriving_ = nullptr;
  if (headers_.capacity() > traced_header_bytes_max) std::string().swap(headers_);
  for (std::unique_ptr<message_trace>& each : traces_) {
    if (each->unfinished_fanouts > 0) continue;
    if (const std::unique_ptr<trace_record> whole = each->finish()) publish_event(*whole, now);
    each.reset();
  }
  std::erase(traces_, nullptr);
}

std::string tracer::time_of(instant when) const {
  return protocol::rfc3339_time(when.time_since_epoch() + with_.rules.wall_clock_offset);
}

void tracer::publish_event(const trace_record& record, instant now) {
  protocol::json_object_writer event;
  event.add_json("server", protocol::server_object(description_of(*identity_), time_of(now)));
  event.add_json("request", record.request);
  event.add_unless_zero("hops", record.hops.load());
  event.add_json("events", "[" + record.first_entries + "]");
  if (record.entry_bytes > trace_entry_bytes_max) with_.counts.traces_cut.add();
  with_.counts.trace_events.add();
  with_.own.publish(with_.tenants[record.account], record.destination, std::move(event).finish(),
                    now);
}

}  // namespace wirebird::broker
