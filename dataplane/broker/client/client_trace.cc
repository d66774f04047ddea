#include "dataplane/broker/client/client_trace.hh"

#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/login/quoted.hh"
#include "dataplane/broker/message/publication.hh"

#include <algorithm>
#include <string>

namespace wirebird::broker {

namespace {

constexpr std::string_view hidden = "[REDACTED]";

/// `[VERB word word]`; empty words are left out.
std::string bracketed(std::string_view verb, std::initializer_list<std::string_view> words) {
  std::string text = "[" + std::string(verb);
  for (const std::string_view word : words)
    if (!word.empty()) text.append(" ").append(word);
  return text + "]";
}

std::string_view text_of(bool value) noexcept {
  return value ? "true" : "false";
}

/// Passwords, tokens and signatures are hidden.
std::string connect_text(const protocol::connect_options& said) {
  std::string text = "[CONNECT {\"verbose\":";
  text.append(text_of(said.verbose)).append(",\"pedantic\":").append(text_of(said.pedantic));
  text.append(",\"echo\":").append(text_of(said.echo));
  text.append(",\"headers\":").append(text_of(said.headers));
  text.append(",\"no_responders\":").append(text_of(said.no_responders));
  text.append(",\"protocol\":").append(std::to_string(said.protocol));
  const auto add = [&text](std::string_view key, std::string_view value) {
    if (!value.empty()) text.append(",\"").append(key).append("\":").append(quoted(value));
  };
  const auto hide = [&add](std::string_view key, std::string_view value) {
    if (!value.empty()) add(key, hidden);
  };
  add("name", said.name);
  add("lang", said.lang);
  add("version", said.version);
  add("user", said.user);
  hide("pass", said.pass);
  hide("auth_token", said.auth_token);
  hide("nkey", said.nkey);
  hide("sig", said.sig);
  hide("jwt", said.jwt);
  return text + "}]";
}

}  // namespace

void trace_input(const subscriber& from, const protocol::parser& parser, protocol::event found) {
  std::string text;
  switch (found) {
    case protocol::event::ping: text = "[PING]"; break;
    case protocol::event::pong: text = "[PONG]"; break;
    case protocol::event::ok: text = "[+OK]"; break;
    case protocol::event::err: text = bracketed("-ERR", {parser.err().text}); break;
    case protocol::event::publish: {
      const protocol::publish_op& op = parser.publish();
      text = bracketed(op.has_headers ? "HPUB" : "PUB",
                       {op.subject, op.reply, op.header_size_text, op.total_size_text});
      break;
    }
    case protocol::event::subscribe: {
      const protocol::subscribe_op& op = parser.subscribe();
      text = bracketed("SUB", {op.subject, op.queue, op.sid});
      break;
    }
    case protocol::event::unsubscribe: {
      const protocol::unsubscribe_op& op = parser.unsubscribe();
      text = bracketed("UNSUB", {op.sid, op.max == 0 ? "" : std::to_string(op.max)});
      break;
    }
    default: return;
  }
  from.trace("<<-", text);
}

void trace_connect(const subscriber& from, const protocol::connect_options& said) {
  from.trace("<<-", connect_text(said));
}

void trace_payload(const subscriber& from, const publication& message, std::uint32_t bytes_max) {
  std::size_t size = message.item.content_bytes();
  if (from.flow().rules.traces_headers_only) {
    constexpr std::size_t end_bytes = 4;  // the empty line behind the headers
    if (message.item.header_size <= end_bytes) return;
    size = message.item.header_size - end_bytes;
  }
  const std::size_t allowed =
      bytes_max == 0 ? trace_bytes_max : std::min<std::size_t>(bytes_max, trace_bytes_max);
  const std::size_t limit = std::min(allowed, size);
  std::string shown;
  std::size_t skipped = message.stored_offset() + message.item.content_offset();
  for (const slice& piece : message.stored->pieces()) {
    const std::string_view text = as_text(piece.bytes());
    const std::size_t skips = std::min(skipped, text.size());
    skipped -= skips;
    shown.append(text.substr(skips, limit - shown.size()));
  }
  if (shown.size() < size) shown.append("...");
  from.trace("<<-", "MSG_PAYLOAD: [" + quoted(shown) + "]");
}

}  // namespace wirebird::broker
