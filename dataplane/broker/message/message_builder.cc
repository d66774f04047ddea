#include "dataplane/broker/message/message_builder.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/options.hh"
#include "protocol/put_text.hh"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace wirebird::broker {
namespace {

constexpr std::size_t size_digits_max = 10;

/// Calls `visit(std::string_view)` for each piece of `size` bytes of headers and payload, from
/// `begin` on, until the visitor returns false. returns: whether it never did.
template <typename Visitor>
bool visit_content(const publication& of, std::size_t begin, std::size_t size,
                   const Visitor& visit) {
  begin += of.item.content_offset();
  if (!of.is_shared()) return visit(std::string_view(of.item.body + begin, size));
  begin += of.stored_offset();
  for (const slice& piece : of.stored->pieces()) {
    const std::size_t skipped = std::min<std::size_t>(begin, piece.size());
    const std::string_view part = as_text(piece.bytes()).substr(skipped, size);
    begin -= skipped;
    size -= part.size();
    if (!visit(part)) return false;
  }
  return true;
}

std::string_view contiguous_content(const publication& of, std::size_t begin, std::size_t size,
                                    std::string& buffer) {
  if (!of.is_shared()) return {of.item.body + of.item.content_offset() + begin, size};
  buffer.clear();
  visit_content(of, begin, size, [&buffer](std::string_view part) {
    buffer.append(part);
    return true;
  });
  return buffer;
}

}  // namespace

std::string_view headers_of(const publication& message, std::string& buffer) {
  return contiguous_content(message, 0, message.item.header_size, buffer);
}

std::string_view payload_of(const publication& message, std::string& buffer) {
  const protocol::batch_item& item = message.item;
  return contiguous_content(message, item.header_size, item.total_size - item.header_size, buffer);
}

std::optional<publication> message_builder::rename(const publication& source,
                                                   std::string_view subject,
                                                   std::string_view reply) {
  std::optional<publication> rebuilt = source.view();
  if (!set_names(*rebuilt, subject, reply, 0)) rebuilt.reset();
  return rebuilt;
}

[[gnu::flatten]] std::optional<publication> message_builder::rebuild(const publication& source,
                                                                     std::string_view subject,
                                                                     std::string_view reply,
                                                                     std::string_view headers) {
  std::optional<publication> rebuilt =
      publication{.from = source.from, .received = source.received};
  const std::size_t payload = source.item.total_size - source.item.header_size;
  if (begin(*rebuilt, subject, reply, headers.size(), headers.size() + payload) &&
      append(*rebuilt, headers) &&
      visit_content(source, source.item.header_size, payload,
                    [&](std::string_view part) { return append(*rebuilt, part); }))
    finish(*rebuilt);
  else
    rebuilt.reset();
  return rebuilt;
}

std::optional<publication> message_builder::make(std::string_view subject,
                                                 std::string_view payload) {
  publication outgoing;
  if (!begin(outgoing, subject, {}, 0, payload.size()) || !append(outgoing, payload))
    return std::nullopt;
  finish(outgoing);
  return outgoing;
}

bool message_builder::set_names(publication& outgoing, std::string_view subject,
                                std::string_view reply, std::size_t more) {
  const std::size_t bytes = subject.size() + reply.size();
  if (subject.empty() || bytes > control_line_bytes_max) return false;
  if (text_.size() < bytes + more) text_.resize(bytes + more);
  char* const middle = protocol::put(text_.data(), subject);
  end_ = protocol::put(middle, reply);
  outgoing.item.subject = {text_.data(), middle};
  outgoing.item.reply = {middle, end_};
  return true;
}

bool message_builder::begin(publication& outgoing, std::string_view subject, std::string_view reply,
                            std::size_t header_size, std::size_t total_size) {
  protocol::batch_item& item = outgoing.item;
  item.header_size = static_cast<std::uint32_t>(header_size);
  item.total_size = static_cast<std::uint32_t>(total_size);
  const std::size_t body_bytes_max = 2 * size_digits_max + 1 + 2 + total_size + 2;
  if (!set_names(outgoing, subject, reply, item.is_large() ? 0 : body_bytes_max)) return false;
  if (item.is_large()) {
    outgoing.stored = messages_.take();
    outgoing.stored->begin({.subject = subject,
                            .reply = reply,
                            .header_size = item.header_size,
                            .total_size = item.total_size});
    return true;
  }
  const auto put_size = [this](std::uint32_t size, std::string_view separator) {
    end_ = protocol::put(std::to_chars(end_, end_ + size_digits_max, size).ptr, separator);
  };
  item.body = end_;
  if (item.has_headers()) put_size(item.header_size, " ");
  put_size(item.total_size, "\r\n");
  return true;
}

bool message_builder::append(publication& outgoing, std::string_view content) {
  if (outgoing.stored == nullptr) {
    end_ = protocol::put(end_, content);
    return true;
  }
  stored_message& large = *outgoing.stored;
  while (!content.empty()) {
    if (large.needs_block() && !large.grow(messages_.memory(), large.missing())) return false;
    const std::string_view part = content.substr(0, large.room());
    large.append(part);
    content.remove_prefix(part.size());
  }
  return true;
}

void message_builder::finish(publication& outgoing) noexcept {
  if (outgoing.stored == nullptr) {
    outgoing.item.body_bytes =
        static_cast<std::uint32_t>(protocol::put(end_, "\r\n") - outgoing.item.body);
    return;
  }
  outgoing.stored->finish();
  outgoing.item = outgoing.stored->item();
}

}  // namespace wirebird::broker
