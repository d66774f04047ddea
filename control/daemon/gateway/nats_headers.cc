#include "control/daemon/gateway/nats_headers.hh"

#include "control/daemon/gateway/message.hh"
#include "protocol/percent_encoding.hh"
#include "protocol/utf8.hh"

#include <cstddef>

namespace wirebird::control::gateway {

namespace {

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = (text.front() & 0x80) == 0 ? 1 : protocol::utf8_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

/// returns: `X-Api-Key` for `x-API-key`. The W3C specifies the names for tracing in lower case.
std::string canonical_name(std::string_view name) {
  for (const std::string_view each : {"traceparent", "tracestate", "baggage"})
    if (is_same_name(name, each)) return std::string(each);
  constexpr char case_offset = 'a' - 'A';
  std::string canonical(name);
  bool begins_word = true;
  for (char& letter : canonical) {
    if (begins_word && letter >= 'a' && letter <= 'z')
      letter = static_cast<char>(letter - case_offset);
    else if (!begins_word && letter >= 'A' && letter <= 'Z')
      letter = static_cast<char>(letter + case_offset);
    begins_word = letter == '-';
  }
  return canonical;
}

}  // namespace

std::optional<std::string> nats_headers_of(std::string_view fields,
                                           const services_settings& settings) {
  if (!is_utf8(fields)) return std::nullopt;
  const bool wants_canonical = settings.header_names != "original";
  const bool wants_original = settings.header_names != "canonical";
  std::string header_block = "NATS/1.0\r\n";
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    const auto append_as = [&](std::string_view spelling) {
      if (settings.utf8_headers) return append_field(header_block, spelling, value);
      header_block.append(spelling).append(": ").append(
          protocol::percent_encoded(value, protocol::unescaped_bytes::ascii));
      header_block += "\r\n";
    };
    const std::string first = wants_canonical ? canonical_name(name) : std::string(name);
    append_as(first);
    if (wants_original && first != name) append_as(name);
  });
  header_block += "\r\n";
  return header_block;
}

}  // namespace wirebird::control::gateway
