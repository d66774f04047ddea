#include "dataplane/broker/publish/renamed_message.hh"

#include "dataplane/broker/flow/flow_state.hh"
#include "protocol/route/ack_reply.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr std::string_view digits = "0123456789abcdef";
constexpr std::string_view header_begin = "NATS/1.0\r\n";
constexpr std::string_view header_end = "\r\n";

/// Headers and payload of a single message.
std::string content_of(const publication& message) {
  const protocol::publish_run::message& only = message.run[0];
  if (message.stored == nullptr) return {message.run.text() + only.payload(), only.total_size};
  std::string content;
  std::size_t skipped = only.payload();
  for (const slice& piece : message.stored->pieces()) {
    const std::string_view text = as_text(piece.bytes());
    const std::size_t hidden = std::min(skipped, text.size());
    skipped -= hidden;
    content.append(text.substr(hidden, only.total_size - content.size()));
  }
  return content;
}

bool append(stored_message& to, std::string_view content, arena& memory) {
  while (to.needs_block() || !content.empty()) {
    if (to.needs_block() && !to.grow(memory, to.missing())) return false;
    const std::string_view part = content.substr(0, to.room());
    to.append(part);
    content.remove_prefix(part.size());
  }
  return true;
}

/// Makes `made` a message from the same publisher with these texts.
bool compose(const publication& from, std::string_view subject, std::string_view reply,
             std::size_t header_size, std::string_view content, publication& made,
             flow_state& shared) {
  protocol::publish_op op;
  op.subject = subject;
  op.reply = reply;
  op.header_size = static_cast<std::uint32_t>(header_size);
  op.total_size = static_cast<std::uint32_t>(content.size());
  op.has_headers = header_size > 0;
  stored_handle stored = shared.messages.take();
  stored->begin(op);
  if (!append(*stored, content, shared.memory)) return false;
  stored->finish();
  made.run = stored->run();
  made.stored = std::move(stored);
  made.from = from.from;
  made.received = from.received;
  return true;
}

std::string to_hex(std::string_view text) {
  std::string hex;
  for (const char each : text) {
    const auto byte = static_cast<std::uint8_t>(each);
    hex.append({digits[byte >> 4], digits[byte & 15]});
  }
  return hex;
}

/// returns: empty for anything but a subject.
std::string subject_from_hex(std::string_view hex) {
  std::string subject;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    const std::size_t high = digits.find(hex[i]);
    const std::size_t low = digits.find(hex[i + 1]);
    if (high == std::string_view::npos || low == std::string_view::npos) return {};
    subject.push_back(static_cast<char>(high << 4 | low));
  }
  const auto is_blank = [](char byte) { return static_cast<std::uint8_t>(byte) <= ' '; };
  if (hex.size() % 2 != 0 || std::ranges::any_of(subject, is_blank)) return {};
  return subject;
}

/// Returns a client's header block without its final empty line and without any line that mentions
/// Nats-Request-Info. JetStream takes the account from that header, and nats-server 2.9 finds the
/// name anywhere in the block. The block is rebuilt so that the next header starts a line.
std::string without_identity(std::string_view block) {
  constexpr std::string_view identity = "nats-request-info";
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; };
  std::string kept(header_begin);
  for (std::size_t end = block.find(header_end); end != std::string_view::npos;) {
    block.remove_prefix(end + header_end.size());
    end = block.find(header_end);
    const std::string_view line = block.substr(0, end);
    if (!line.empty() && std::ranges::search(line, identity, {}, lower).empty())
      kept.append(line).append(header_end);
  }
  return kept;
}

}  // namespace

bool is_renamed(const publication& message) noexcept {
  return message.run[0].reply_bytes > 0 && protocol::names_subject(message.run.reply(0));
}

bool rename(const publication& sent, publication& shown, flow_state& shared) {
  const protocol::delivered_names names = protocol::split_ack_reply(sent.run.reply(0));
  return compose(sent, names.subject, names.reply, sent.run[0].header_size, content_of(sent), shown,
                 shared);
}

bool make_service_request(const publication& asked, std::string_view service,
                          const service_client& from, publication& request, flow_state& shared) {
  const std::size_t reply_bytes = from.replies.size() + 2 * asked.run.reply(0).size();
  if (service.size() + reply_bytes > control_line_bytes_max) return false;
  const std::string content = content_of(asked);
  const std::size_t old_size = asked.run[0].header_size;
  std::string headers = without_identity(std::string_view(content).substr(0, old_size));
  headers.append(from.headers).append(header_end);
  const std::string reply = std::string(from.replies) + to_hex(asked.run.reply(0));
  const std::size_t header_size = headers.size();
  headers.append(content, old_size);
  return compose(asked, service, reply, header_size, headers, request, shared);
}

bool make_service_answer(const publication& sent, std::string_view replies, publication& answer,
                         flow_state& shared) {
  const std::string subject = subject_from_hex(sent.run.subject().substr(replies.size()));
  if (!protocol::is_well_formed(subject)) return false;
  return compose(sent, subject, sent.run.reply(0), sent.run[0].header_size, content_of(sent),
                 answer, shared);
}

}  // namespace wirebird::broker
