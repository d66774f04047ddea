#include "protocol/mqtt/envelopes.hh"

#include "protocol/mqtt/records.hh"

namespace wirebird::protocol::mqtt {

std::string subject_of(const envelope& of) {
  std::string text(reply_root);
  text.append(of.address).append(of.kind).append(of.tag).append(".");
  text.append(std::to_string(of.reply.size())).append(".");
  return text.append(of.reply).append(of.subject);
}

std::optional<envelope> read_envelope(std::string_view subject) noexcept {
  if (!subject.starts_with(reply_root)) return std::nullopt;
  subject.remove_prefix(reply_root.size());
  const auto take = [&subject](std::size_t size) {
    const std::string_view front = subject.substr(0, size);
    subject.remove_prefix(front.size());
    return front;
  };
  envelope found{take(subject.find('.')), take(live_envelope.size()), {}};
  if (found.kind != live_envelope && found.kind != stored_envelope) return std::nullopt;
  found.tag = take(subject.find('.'));
  take(1);
  const std::uint64_t reply_size = number_in(take(subject.find('.')));
  take(1);
  found.reply = take(reply_size);
  found.subject = subject;
  if (found.tag.empty() || found.subject.empty()) return std::nullopt;
  return found;
}

std::string_view carried_subject(std::string_view subject) noexcept {
  constexpr std::string_view filters = group_filter_prefix;
  if (subject.starts_with(filters)) return subject.substr(filters.size());
  const auto found = read_envelope(subject);
  return found && found->kind == live_envelope ? found->subject : subject;
}

bool asks_for_envelopes(std::string_view subject, std::string_view queue) noexcept {
  if (queue.empty() || !subject.starts_with(reply_root)) return false;
  return subject.starts_with(group_filter_prefix) ||
         (subject.ends_with('>') && subject.substr(0, subject.size() - 1).ends_with(live_envelope));
}

}  // namespace wirebird::protocol::mqtt
