#include "client/reply_inbox.hh"

#include "client/server_errors.hh"
#include "protocol/headers.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <utility>

namespace wirebird::client {

namespace {

/// The first inbox has the ID 0. The others lie above the IDs of the application.
constexpr std::uint64_t later_inbox_ids = std::uint64_t{1} << 48;
/// So many random characters at the end of an inbox make way for its number.
constexpr std::size_t inbox_digits = 8;

std::size_t subject_hash(std::string_view subject) noexcept {
  return std::hash<std::string_view>()(subject);
}

/// A pull has no payload, the size of a batch, or a short JSON object with these keys.
bool is_pull_payload(std::string_view body) noexcept {
  if (body.size() > 256) return false;
  const std::size_t start = body.find_first_not_of("0123456789 \t\r\n");
  if (start == body.npos) return true;
  if (body[start] != '{') return body.starts_with("+NXT");
  for (const std::string_view key : {"\"batch\"", "\"expires\"", "\"no_wait\"", "\"max_bytes\""})
    if (body.find(key) != body.npos) return true;
  return body.find('"') == body.npos;
}

}  // namespace

bool means_no_responders(const protocol::message_view& reply) noexcept {
  return reply.body.empty() && protocol::headers(reply.headers).status() == "503";
}

reply_inbox::reply_inbox(const connect_settings& settings)
    : reply_subject_(settings.new_inbox() + '.' + std::string(request_digits, '_')) {}

bool reply_inbox::prepare_for(const protocol::message_view& request) noexcept {
  const std::string_view subject = request.subject;
  const bool is_ack = subject.starts_with("$JS.ACK.");
  is_pull_ = is_ack ? request.body.starts_with("+NXT")
                    : subject.find("CONSUMER.MSG.NEXT.") != subject.npos;
  takes_stored_ = is_pull_ || !is_used_;
  is_new_ = !is_open_;
  new_service_ = 0;
  // An import or a mapping can give a pull any subject.
  if (!is_pull_ && !is_ack && is_pull_payload(request.body)) {
    const std::size_t hash = subject_hash(subject);
    if (std::ranges::count(std::span(services_).first(service_count_), hash) == 0) {
      takes_stored_ = true;
      if (service_count_ < services_.size()) new_service_ = hash;
    }
  }
  return is_used_ && (is_pull_ || new_service_ != 0);
}

bool reply_inbox::was_permitted(std::string_view subject) const noexcept {
  const std::size_t hash = subject_hash(subject);
  return permitted_[hash % permitted_.size()] == hash;
}

bool reply_inbox::begin_request(std::string_view subject, bool is_only_publish) {
  is_only_publish_ = is_only_publish;
  if (!is_only_publish) {
    request_subject_ = subject;
    permitted_[subject_hash(subject) % permitted_.size()] = 0;
  }
  char* const digits = &reply_subject_[prefix().size()];
  std::to_chars(digits, digits + request_digits, ++requests_, 16);
  if (std::exchange(is_open_, true)) return false;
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
  is_open_ = is_used_ = false;
  line_.assign("UNSUB ");
  end_line_with_id();
  return line_;
}

void reply_inbox::end_line_with_id() {
  std::array<char, 20> digits{};
  line_.append(digits.data(), std::to_chars(digits.begin(), digits.end(), id_).ptr).append("\r\n");
}

bool reply_inbox::end_request(const protocol::message_view& answer) noexcept {
  if (!is_only_publish_) {
    const std::size_t hash = subject_hash(request_subject_);
    permitted_[hash % permitted_.size()] = hash;
  }
  if (means_no_responders(answer)) return false;
  is_used_ = true;
  if (is_pull_ || answer.subject != reply_subject_) return true;
  // An import can give a pull another subject, so a status such as a heartbeat counts too.
  if (!answer.headers.empty() && !protocol::headers(answer.headers).status().empty()) return true;
  if (new_service_ != 0) services_[service_count_++] = new_service_;
  return false;
}

reply_inbox::denial reply_inbox::classify(std::string_view error, bool follows_pong) const {
  const auto names = [error](std::string_view subject) { return names_subject(error, subject); };
  if (is_about_publish(error)) {
    // After a mapping, the error names the new subject.
    const bool is_own =
        is_only_publish_ || follows_pong || names(request_subject_) || names(reply_subject_);
    return is_own ? denial::of_publish : denial::none;
  }
  bool is_own = !error.starts_with("Invalid Subject");
  if (error.starts_with("Permissions Violation")) is_own = names(std::string(prefix()) + '*');
  if (is_subscription_limit(error)) is_own = is_new_;
  return is_own ? denial::of_the_rest : denial::none;
}

}  // namespace wirebird::client
