#include "client/reply_inbox.hh"

#include "protocol/headers.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace wirebird::client {

namespace {

/// The first inbox has the ID 0. The others lie above the IDs of the application.
constexpr std::uint64_t later_inbox_ids = std::uint64_t{1} << 48;
/// So many random characters at the end of an inbox make way for its number.
constexpr std::size_t inbox_digits = 8;

/// Compares a subject with the text behind the opening quote of Go's %q. An escape of a character
/// that cannot be printed matches any character of its length.
bool is_quoted_subject(std::string_view quoted, std::string_view subject) {
  while (quoted.size() > 1 && !subject.empty()) {
    const char escape = quoted[0] == '\\' ? quoted[1] : '\0';
    const std::size_t digits = escape == 'x' ? 2 : escape == 'u' ? 4 : escape == 'U' ? 8 : 0;
    const auto first = static_cast<unsigned char>(subject[0]);
    if (digits > 0 ? first < 0x7f : subject[0] != (escape != '\0' ? escape : quoted[0]))
      return false;
    const std::size_t bytes = digits <= 2 ? 1 : digits == 8 ? 4 : first < 0xe0 ? 2 : 3;
    subject.remove_prefix(std::min(bytes, subject.size()));
    quoted.remove_prefix(std::min(escape != '\0' ? 2 + digits : 1, quoted.size()));
  }
  return subject.empty() && quoted.starts_with('"');
}

}  // namespace

bool means_no_responders(const protocol::message_view& reply) noexcept {
  return reply.body.empty() && protocol::headers(reply.headers).status() == "503";
}

reply_inbox::reply_inbox(const connect_settings& settings)
    : reply_subject_(settings.new_inbox() + '.' + std::string(request_digits, '_')) {}

bool reply_inbox::begin_request(std::string_view subject, bool is_only_publish) {
  is_only_publish_ = is_only_publish;
  if (!is_only_publish) request_subject_ = subject;
  is_pull_ = subject.starts_with('$') && subject.find(".MSG.NEXT.") != subject.npos;
  char* const digits = &reply_subject_[prefix().size()];
  std::to_chars(digits, digits + request_digits, ++requests_, 16);
  is_new_ = !std::exchange(is_open_, true);
  if (!is_new_) return false;
  if (inboxes_++ > 0) {
    id_ = later_inbox_ids + inboxes_;
    char* const number = digits - 1 - inbox_digits;
    std::fill_n(number, inbox_digits, '_');
    std::to_chars(number, number + inbox_digits, inboxes_, 36);
  }
  line_.assign("SUB ").append(prefix()).append("* ");
  end_line_with_id();
  return true;
}

std::string_view reply_inbox::close() {
  is_open_ = false;
  line_.assign("UNSUB ");
  end_line_with_id();
  return line_;
}

void reply_inbox::end_line_with_id() {
  std::array<char, 20> digits{};
  line_.append(digits.data(), std::to_chars(digits.begin(), digits.end(), id_).ptr).append("\r\n");
}

bool reply_inbox::may_get_more(const protocol::message_view& answer) const noexcept {
  // An import can give a pull another subject, so a status such as a heartbeat counts too.
  return is_pull_ || answer.subject != reply_subject_ ||
         (!answer.headers.empty() && !protocol::headers(answer.headers).status().empty());
}

reply_inbox::denial reply_inbox::classify(std::string_view error) const {
  const auto names = [error](std::string_view subject) {
    const std::size_t quote = error.find('"');
    return quote != error.npos && is_quoted_subject(error.substr(quote + 1), subject);
  };
  if (error.starts_with("Permissions Violation for Publish") ||
      error.starts_with("Invalid Publish Subject")) {
    // After a mapping, the error names the new subject.
    const bool is_own = is_only_publish_ || names(request_subject_) || names(reply_subject_);
    return is_own ? denial::of_publish : denial::none;
  }
  bool is_own = !error.starts_with("Invalid Subject");
  if (error.starts_with("Permissions Violation")) is_own = names(std::string(prefix()) + '*');
  if (error.starts_with("maximum subscriptions")) is_own = is_new_;
  return is_own ? denial::of_the_rest : denial::none;
}

}  // namespace wirebird::client
