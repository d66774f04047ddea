#include "protocol/mqtt/topics.hh"

#include "protocol/subject.hh"
#include "protocol/utf8.hh"

#include <optional>

namespace wirebird::protocol::mqtt {

namespace {

/// No other topic has a single slash beside other characters of a token.
constexpr std::string_view escaped_space = "/%20";

bool is_plain_ascii(char letter) noexcept {
  return static_cast<signed char>(letter) > 0;
}

[[gnu::flatten]] bool convert_levels(std::string_view topic, bool allows_wildcards,
                                     std::string& subject) {
  subject.resize(escaped_space.size() * topic.size() + 1);
  char* out = subject.data();
  const char* level = out;
  bool needs_validation = false;
  for (const char letter : topic) {
    if (letter > '/' && letter < '\x7f') [[likely]] {
      *out++ = letter;
      continue;
    }
    switch (letter) {
      case '/':
        if (out == level) *out++ = '/';
        *out++ = '.';
        level = out;
        break;
      case '.':
        *out++ = '/';
        *out++ = '/';
        break;
      case '+':
      case '#':
        if (!allows_wildcards) return false;
        *out++ = letter == '+' ? '*' : '>';
        break;
      case ' ': out += escaped_space.copy(out, escaped_space.size()); break;
      case '\t':
      case '\r':
      case '\n':
      case '\f':
      case '\x7f': return false;
      default: *out++ = letter; needs_validation |= !is_plain_ascii(letter);
    }
  }
  if (out == level) *out++ = '/';
  subject.resize(static_cast<std::size_t>(out - subject.data()));
  return !topic.empty() && (!needs_validation || is_valid_text(topic));
}

[[gnu::noinline]] bool is_valid_unicode(std::string_view text) noexcept {
  while (!text.empty()) {
    const auto first = static_cast<std::uint8_t>(text.front());
    const std::size_t size = first < 0x80 ? 1 : utf8_length(text);
    if (first == 0 || size == 0) return false;
    text.remove_prefix(size);
  }
  return true;
}

/// Whether the subject has a slash that no topic produces. Such a slash is dropped, so decoding
/// spaces in that subject would give a topic a second subject, which its permissions do not cover.
[[gnu::noinline]] bool has_stray_slash(std::string_view subject) noexcept {
  for (const std::string_view token : tokens(subject)) {
    if (token == "/") continue;
    for (auto at = token.find('/'); at != std::string_view::npos; at = token.find('/', at + 2))
      if (!token.substr(at).starts_with("//") && !token.substr(at).starts_with(escaped_space))
        return true;
  }
  return false;
}

std::optional<std::uint64_t> take_varint(std::string_view& rest) noexcept {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const auto digit = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    value |= std::uint64_t{digit & 0x7fU} << shift;
    if (digit < 0x80) return value;
  }
  return std::nullopt;
}

/// Skips one field of a Protocol Buffers message. returns: its tag; nothing if it is malformed.
std::optional<std::uint64_t> skip_protobuf_field(std::string_view& rest) noexcept {
  const auto tag = take_varint(rest);
  if (!tag || *tag >> 3U == 0 || *tag >> 3U > INT32_MAX) return std::nullopt;
  std::uint64_t size = UINT64_MAX;
  switch (*tag & 7U) {
    case 0: size = take_varint(rest) ? 0 : size; break;
    case 1: size = 8; break;
    case 2: size = take_varint(rest).value_or(size); break;
    case 5: size = 4; break;
    default: break;
  }
  if (size > rest.size()) return std::nullopt;
  rest.remove_prefix(size);
  return tag;
}

}  // namespace

bool is_valid_text(std::string_view text) noexcept {
  for (const char letter : text)
    if (!is_plain_ascii(letter)) return is_valid_unicode(text);
  return true;
}

bool subject_of_topic(std::string_view topic, std::string& subject) {
  return convert_levels(topic, false, subject);
}

std::string subject_of_filter(std::string_view filter) {
  std::string subject;
  if (!convert_levels(filter, true, subject) || !is_valid_subscription(subject)) subject.clear();
  return subject;
}

void topic_of_subject(std::string_view subject, std::string& topic) {
  topic.resize(subject.size());
  char* out = topic.data();
  std::optional<bool> decodes_spaces;
  for (std::size_t i = 0; i < subject.size(); ++i) {
    if (subject[i] != '/') {
      *out++ = subject[i] == '.' ? '/' : subject[i];
    } else if (subject.substr(i).starts_with("//")) {
      *out++ = '.';
      ++i;
    } else if (subject.substr(i).starts_with(escaped_space)) {
      if (!decodes_spaces) decodes_spaces = !has_stray_slash(subject);
      if (!*decodes_spaces) continue;
      *out++ = ' ';
      i += escaped_space.size() - 1;
    }
  }
  topic.resize(static_cast<std::size_t>(out - topic.data()));
}

std::string queue_of(std::string_view pattern) {
  if (!is_shared(pattern) || without_share(pattern).empty()) return {};
  pattern.remove_prefix(pattern.find('.') + 1);
  std::string_view name = pattern.substr(0, pattern.find('.'));
  if (name == "/" || name.find_first_of("*>") != std::string_view::npos) return {};
  std::string queue;
  while (!name.empty()) {
    const bool is_dot = name.starts_with("//");
    queue.push_back(is_dot ? '.' : name.front());
    name.remove_prefix(is_dot ? 2 : 1);
  }
  return queue;
}

sparkplug_kind parse_sparkplug_subject(std::string_view subject) noexcept {
  using enum sparkplug_kind;
  constexpr std::string_view root = "spBv1//0.";
  const bool is_certificate = subject.starts_with(certificate_prefix);
  if (is_certificate) subject.remove_prefix(certificate_prefix.size());
  if (!subject.starts_with(root)) return none;
  // The root is followed by the group, the type, the node, and perhaps a device.
  if (const std::size_t levels = count_tokens(subject); levels != 4 && levels != 5) return none;
  const std::string_view type = subject.substr(subject.find('.', root.size()) + 1, 7);
  if (type == "NBIRTH." || type == "DBIRTH.") return is_certificate ? birth_certificate : birth;
  return !is_certificate && (type == "NDEATH." || type == "DDEATH.") ? death : none;
}

std::string with_timestamp(std::string_view payload, std::uint64_t unix_ms) {
  constexpr std::uint64_t timestamp_tag = 8;
  std::string_view rest = payload;
  std::size_t kept = 0;
  for (; !rest.empty(); kept = payload.size() - rest.size()) {
    const auto tag = skip_protobuf_field(rest);
    if (!tag) return std::string(payload);
    if (*tag == timestamp_tag) break;
  }
  std::string changed(payload.substr(0, kept));
  changed.push_back(static_cast<char>(timestamp_tag));
  for (; unix_ms >= 0x80; unix_ms >>= 7U) changed.push_back(static_cast<char>(unix_ms | 0x80U));
  changed.push_back(static_cast<char>(unix_ms));
  return changed.append(rest);
}

}  // namespace wirebird::protocol::mqtt
