// Responses on their way back through reply mappings.
#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/insight/message_trace.hh"
#include "dataplane/broker/message/special_headers.hh"
#include "protocol/local_inbox.hh"
#include "protocol/route/gateway.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

[[gnu::noinline]] bool account_bridge::take_responses(const publication& responses, waiter waits,
                                                      instant now) {
  passage way{*responses.from.account, nullptr, waits, now};
  return take_responses(responses, way);
}

bool account_bridge::take_responses(const publication& responses, passage& way) {
  if (responses.from.account == &with_.tenants.system() &&
      responses.item.subject == with_.latency.report_subject()) {
    take_latency_reports(responses, way.now);
    return true;
  }
  bool is_taken = false;
  for (std::uint32_t i = 0; i < responses.item.count; ++i) {
    if (way.depth == 0) way.forwards = 0;  // the bound is for each message
    if (take_response(responses.only(i), way)) is_taken = true;
  }
  return is_taken;
}

bool account_bridge::take_response(const publication& responses, passage& way) {
  const std::string_view subject = responses.item.subject;
  reply_mapping* mapping = replies_.find(subject);
  if (mapping == nullptr || mapping->responder != responses.from.account) return false;
  if (latency_sample* const sample = mapping->sample.get()) {
    if (sample->is_answered()) return false;
    sample->answered = way.now;
    if (way.client != nullptr)
      sample->responder = with_.latency.measure(*way.client, sample->asked, way.now);
  }
  // The response may open a mapping of its own, which may displace this one.
  const std::string reply(mapping->reply);
  const bool is_taken = return_response(responses, *mapping->requester, reply, way);
  mapping = replies_.find(subject);
  if (mapping == nullptr) return is_taken;
  if (mapping->sample != nullptr && is_taken) {
    complete(*mapping, way.now);
  } else if (mapping->is_streamed && is_taken && responses.item.total_size > 0) {
    replies_.renew(*mapping, way.now);
  } else {
    if (mapping->sample != nullptr)
      with_.latency.report(*mapping->sample, latency_status::request_timeout, way.now);
    replies_.close(*mapping);
  }
  return is_taken;
}

bool account_bridge::return_response(const publication& responses, account_state& requester,
                                     std::string_view reply, passage& way) {
  // The response may have come from any worker or server, so its publisher is unknown.
  if (protocol::is_local_inbox(protocol::bare_reply(reply))) return true;
  // The trace of a response stays in the responder's account.
  std::optional<std::string_view> headers;
  if (responses.from.trace != nullptr) {
    if (responses.from.trace->is_trace_only()) return true;
    headers = new_headers_ = without_trace(headers_of(responses, old_headers_));
  }
  level* const step = next_level(way, nullptr);
  if (step == nullptr) return false;
  reply_.assign(responses.item.reply);
  // Acknowledgements of JetStream keep their subject; the importer needs an import for them.
  if (!reply_.empty() && !protocol::bare_reply(reply_).starts_with("$JS.ACK.")) {
    reply_mapping& back = open_mapping(responses, reply_, requester, way);
    reply_.clear();
    replies_.renew(back, way.now);
    replies_.append_subject(reply_, back);
  }
  std::optional<publication> rebuilt =
      headers ? step->builder.rebuild(responses, reply, reply_, *headers)
              : step->builder.rename(responses, reply, reply_);
  if (!rebuilt) {
    with_.counts.import_messages_lost.add();
    return true;  // the requester is still there
  }
  publication& response = *rebuilt;
  response.from.account = &requester;
  response.from.link = nullptr;  // only this server has the mapping, so it may go anywhere
  response.from.trace = nullptr;
  response.from.is_imported = true;
  response.from.has_responder = true;
  const match_ref targets = response.match(with_.interest);
  const bool was_response = std::exchange(way.is_response, true);
  ++way.depth;
  const bool is_taken = spread(response, *targets, way);
  --way.depth;
  way.is_response = was_response;
  return is_taken;
}

void account_bridge::take_latency_reports(const publication& reports, instant now) {
  for (std::uint32_t i = 0; i < reports.item.count; ++i) {
    std::string reply;
    auto half = latency_tracker::read_report(payload_of(reports.only(i), old_headers_), reply);
    reply_mapping* const mapping = half ? replies_.find(protocol::bare_reply(reply)) : nullptr;
    if (mapping == nullptr || mapping->sample == nullptr) continue;
    mapping->sample->responder = std::move(half);
    complete(*mapping, now);
  }
}

void account_bridge::complete(reply_mapping& mapping, instant now) {
  if (!mapping.sample->is_answered() || !mapping.sample->responder) return;
  with_.latency.report(*mapping.sample, latency_status::ok, now);
  replies_.close(mapping);
}

}  // namespace wirebird::broker
