#include "client/calls/caller.hh"

#include "client/connection.hh"
#include "client/server_errors.hh"

#include <charconv>

namespace wirebird::client {

namespace {

constexpr int token_base = 16;
constexpr std::size_t token_digits_max = 16;

}  // namespace

caller::caller(call_transport& transport, const connect_settings& settings)
    : transport_(transport),
      settings_(settings),
      reply_subject_(settings.new_inbox() + '.' + std::string(token_digits_max, '_')),
      prefix_size_(reply_subject_.size() - token_digits_max) {}

wirebird_status caller::start(call_step step, const protocol::message_view& request,
                              const call_options& options) {
  if (const wirebird_status status = transport_.link_status(); status != WIREBIRD_OK) return status;
  const bool is_of_reader = step == call_step::for_reader;
  if (open_calls() >= settings_.open_calls_max && !is_of_reader) return WIREBIRD_FULL;
  const clock::time_point now = clock::now();
  call& added = table_.spare();
  added.tag = options.tag;
  added.deadline = now + options.timeout;
  const wirebird_status status = send(added, step, request, options.more_follows, now);
  if (status == WIREBIRD_OK && is_of_reader) ++reader_calls_;
  return status;
}

void caller::release(call& ended) noexcept {
  if (ended.step == call_step::for_reader) --reader_calls_;
  table_.release(ended);
}

void caller::add_lost_call(std::uint64_t tag) {
  call& added = table_.spare();
  added.tag = tag;
  added.step = call_step::request;
  table_.await_reply(added);
  table_.fail(added, WIREBIRD_UNKNOWN, "the application has ended the connection");
}

wirebird_status caller::resume(call& open, call_step step, const protocol::message_view& request) {
  if (const wirebird_status status = transport_.link_status(); status != WIREBIRD_OK) return status;
  return send(open, step, request, false, clock::now());
}

wirebird_status caller::send(call& of, call_step step, protocol::message_view request,
                             bool more_follows, clock::time_point now) {
  if (!has_inbox_) open_inbox();
  denials_.advance(now);
  of.subject = request.subject;
  char* const token = &reply_subject_[prefix_size_];
  request.reply = {
      reply_subject_.data(),
      std::to_chars(token, token + token_digits_max, table_.next_token(of), token_base).ptr};
  const wirebird_status status =
      transport_.send(request, call_transport::output::request, more_follows);
  if (status != WIREBIRD_OK) return status;
  of.step = step;
  table_.await_reply(of);
  denials_.on_request(now);
  return status;
}

void caller::open_inbox() {
  // The error about the limit of subscriptions names no subject, so two PINGs enclose the SUB.
  inbox_ping_ = transport_.is_holding() ? 0 : transport_.ping();
  inbox_id_ = transport_.open_call_inbox(reply_subject_.substr(0, prefix_size_) + '*');
  has_inbox_ = true;
  if (inbox_ping_ != 0) static_cast<void>(transport_.ping());
}

call* caller::on_reply(const operation& reply) noexcept {
  const std::string_view subject = reply.message.subject;
  if (!subject.starts_with(std::string_view(reply_subject_.data(), prefix_size_))) return nullptr;
  std::uint64_t token = 0;
  const auto [end, error] =
      std::from_chars(subject.begin() + prefix_size_, subject.end(), token, token_base);
  call* const found = error == std::errc() && end == subject.end() ? table_.find(token) : nullptr;
  if (found != nullptr && found->now == call::state::waiting) {
    table_.mark_answered(*found);
    denials_.on_reply(*found);
  }
  return found;
}

bool caller::is_about_inbox(std::string_view error) const {
  if (!has_inbox_) return false;
  if (!is_subscription_limit(error))
    return names_subject(error, reply_subject_.substr(0, prefix_size_) + '*');
  return inbox_ping_ != 0 && transport_.is_answered(inbox_ping_) &&
         !transport_.is_answered(inbox_ping_ + 1);
}

bool caller::take_error(std::string_view text) {
  if (!is_about_inbox(text)) return denials_.take(text);
  has_inbox_ = false;
  transport_.close_call_inbox();
  if (table_.waiting().empty()) return false;
  for (const call* const each : table_.waiting()) denials_.on_call_lost(*each);
  table_.fail_all(WIREBIRD_SERVER_ERROR, refusal(text).what());
  return true;
}

void caller::on_disconnect(std::string_view reason) {
  inbox_ping_ = 0;
  denials_.on_connection_end(false);
  table_.fail_all(WIREBIRD_UNKNOWN, reason);
}

void caller::on_migration_end(bool has_moved) {
  if (!has_moved) return denials_.on_held_sent();
  inbox_ping_ = 0;
  denials_.on_connection_end(true);
}

void caller::advance(clock::time_point now) {
  while (table_.deadline() <= now) {
    call& overdue = *table_.waiting().front();
    denials_.on_call_lost(overdue);
    table_.fail(overdue, WIREBIRD_TIMEOUT, "no reply has arrived in time");
  }
  denials_.advance(now);
}

}  // namespace wirebird::client
