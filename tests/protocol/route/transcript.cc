#include "tests/protocol/route/transcript.hh"

#include "protocol/route/arguments.hh"
#include "tests/protocol/transcriber.hh"

namespace wirebird::protocol {
namespace {

void put(std::string& out, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  ((out += ' ') += name) += ' ';
  out += value;
}

std::string describe_route(const route_parser& at, route_event what, const std::string& payload) {
  switch (what) {
    case route_event::connect: return "CONNECT " + std::string(at.json());
    case route_event::info: return "INFO " + std::string(at.json());
    case route_event::subscribe: return text_of(at.subscribe());
    case route_event::unsubscribe: return text_of(at.unsubscribe());
    case route_event::message: return text_of(at.message());
    case route_event::payload: return "payload " + payload;
    case route_event::ping: return "PING";
    case route_event::pong: return "PONG";
    case route_event::ok: return "+OK";
    case route_event::flow: return std::string(flow_line(at.flow()).text());
    case route_event::account: return "account";
    case route_event::err: return "-ERR " + std::string(at.err().text);
    case route_event::error: return "error " + std::to_string(static_cast<int>(at.error()));
    case route_event::need_more:
    case route_event::need_line_buffer: break;
  }
  return "unexpected event";
}

}  // namespace

std::string text_of(const route_subscribe_op& op) {
  std::string out = "subscribe";
  put(out, "origin", op.origin);
  put(out, "account", op.account);
  put(out, "subject", op.subject);
  put(out, "queue", op.queue);
  if (!op.queue.empty()) put(out, "weight", std::to_string(op.weight));
  return out;
}

std::string text_of(const route_unsubscribe_op& op) {
  std::string out = "unsubscribe";
  put(out, "account", op.account);
  put(out, "subject", op.subject);
  put(out, "queue", op.queue);
  return out;
}

std::string text_of(const route_message_op& op) {
  std::string out = "message";
  put(out, "origin", op.origin);
  put(out, "account", op.account);
  put(out, "subject", op.subject);
  put(out, "reply", op.reply);
  for (const std::string_view name : queue_names(op.queues)) put(out, "queue", name);
  if (op.has_headers) put(out, "headers", std::to_string(op.header_size));
  put(out, "size", std::to_string(op.total_size));
  return out;
}

std::string transcribe_route(const limits& limits, const std::vector<std::string_view>& pieces) {
  return transcriber<route_parser, route_event, decltype(&describe_route)>(route_parser(limits),
                                                                           describe_route)
      .transcribe(pieces);
}

}  // namespace wirebird::protocol
