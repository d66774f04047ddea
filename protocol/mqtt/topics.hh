#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// Topics as subjects, in nats-server's spelling: each level is a token, an empty level is the
/// token `/`, and a dot within a level is `//`. A space, which nats-server refuses, is `/%20`.
namespace wirebird::protocol::mqtt {

/// Whether it is UTF-8 without U+0000.
[[nodiscard]] bool is_valid_text(std::string_view) noexcept;

/// Replaces `subject`. returns: false for a topic that is empty or no valid text, or that has a
/// wildcard, a tab, a line break or DEL.
[[nodiscard]] bool subject_of_topic(std::string_view topic, std::string& subject);
/// returns: an empty text unless the filter makes a valid subscription.
[[nodiscard]] std::string subject_of_filter(std::string_view filter);
/// Replaces `topic`, which is never longer than the subject.
void topic_of_subject(std::string_view subject, std::string& topic);

/// Whether the subject of a filter, or the sid of its subscription, begins with `$share/`.
[[nodiscard]] inline bool is_shared(std::string_view pattern) noexcept {
  return pattern.starts_with("$share.");
}
/// returns: what follows `$share/NAME/`, or all of another filter; empty if nothing follows.
[[nodiscard]] inline std::string_view without_share(std::string_view pattern) noexcept {
  if (!is_shared(pattern)) return pattern;
  const std::size_t end = pattern.find('.', pattern.find('.') + 1);
  return end == std::string_view::npos ? std::string_view() : pattern.substr(end + 1);
}
/// returns: NAME as a queue name; empty unless the filter is a valid shared one.
[[nodiscard]] std::string queue_of(std::string_view pattern);

/// A filter that begins with a wildcard does not match topics that begin with `$`. The pattern may
/// be followed by a blank and more text.
[[nodiscard]] inline bool is_hidden_from(std::string_view pattern,
                                         std::string_view subject) noexcept {
  if (!subject.starts_with('$')) return false;
  pattern = without_share(pattern);
  const std::string_view first = pattern.substr(0, pattern.find_first_of(". "));
  return first == "*" || first == ">";
}

/// The messages that a server which is aware of Sparkplug B treats specially.
enum class sparkplug_kind : std::uint8_t { none, birth, death, birth_certificate };
/// The server retains each birth below this subject.
inline constexpr std::string_view certificate_prefix = "$sparkplug.certificates.";

[[nodiscard]] sparkplug_kind parse_sparkplug_subject(std::string_view subject) noexcept;
[[nodiscard]] inline sparkplug_kind sparkplug_kind_of(std::string_view subject) noexcept {
  return subject.starts_with('s') || subject.starts_with('$') ? parse_sparkplug_subject(subject)
                                                              : sparkplug_kind::none;
}
/// returns: the Protocol Buffers message with this time in its field 1; unchanged if malformed.
[[nodiscard]] std::string with_timestamp(std::string_view payload, std::uint64_t unix_ms);

}  // namespace wirebird::protocol::mqtt
