#include "client/jetstream/reader.hh"

#include "client/connection.hh"
#include "client/jetstream/replies.hh"
#include "client/server_errors.hh"
#include "dataplane/base/check.hh"
#include "protocol/headers.hh"

#include <array>
#include <charconv>

namespace wirebird::client {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A pull of a client that has vanished takes messages for no longer than this.
constexpr seconds pull_lifetime{20};
constexpr milliseconds pull_lifetime_min{10};
constexpr seconds heartbeat_interval{1};
/// A period of this length without a message or a heartbeat means that the pulls are gone.
constexpr seconds silence_period{3};
constexpr seconds api_timeout{5};
/// Between two attempts while JetStream is not available.
constexpr milliseconds retry_pause{250};

constexpr int status_heartbeat = 100, status_bad_request = 400, status_expired = 408;

void append_number(std::string& to, std::uint64_t number) {
  std::array<char, 20> digits{};
  to.append(digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr);
}

std::uint64_t nanoseconds_of(clock::duration time) noexcept {
  return static_cast<std::uint64_t>(std::chrono::nanoseconds(time).count());
}

}  // namespace

reader::reader(reader_context& shared, std::uint32_t batch)
    : context_(shared),
      inbox_(shared.settings.new_inbox() + '.'),
      id_(shared.transport.open_reader_inbox(inbox_ + '*')),
      batch_(batch),
      lifetime_(pull_lifetime),
      is_patient_(shared.transport.link_status() != WIREBIRD_OK) {
  set_deadline(clock::now());
}

void reader::advance(clock::time_point now) {
  if (now < deadline_) return set_deadline(deadline_);
  deadline_ = clock::time_point::max();
  if (context_.is_draining) return;
  if (state_ == state::paused) return begin();
  if (state_ != state::pulling) return;
  if (std::exchange(has_heard_, false) || set_aside_ > 0) {
    set_deadline(now + silence_period);
    return pull_if_due();
  }
  forget_pulls();
  recover();
}

void reader::forget_pulls() noexcept {
  forgotten_pull_ = last_pull_;
  wanted_ = 0;
}

void reader::pause(bool is_brief) {
  forget_pulls();
  state_ = state::paused;
  set_deadline(clock::now() + (is_brief ? milliseconds(0) : retry_pause));
}

void reader::stop(const outcome& why) {
  failure_ = why;
  failure_->tag = 0;
  failure_->message = {};
  state_ = state::stopped;
  context_.may_have_event = true;
}

void reader::pause_or_stop(const outcome& failed) {
  const bool is_outage = failed.status == WIREBIRD_NO_RESPONDERS || failed.is_temporary;
  const bool may_pass = failed.status == WIREBIRD_TIMEOUT || failed.status == WIREBIRD_UNKNOWN ||
                        failed.error_code == jetstream_error::unavailable ||
                        (is_outage && is_patient_);
  if (may_pass) return pause();
  stop(failed);
}

void reader::on_disconnect() {
  is_patient_ = true;
  // An open call ends by itself.
  if (state_ == state::pulling) pause(true);
}

void reader::ask(std::string_view subject, std::string_view body) {
  WIREBIRD_ASSERT(state_ != state::asking && state_ != state::stopped);
  const std::string whole = context_.settings.jetstream_prefix + '.' + std::string(subject);
  if (context_.calls.start(call_step::for_reader, {whole, {}, {}, body},
                           {.tag = id_, .timeout = api_timeout}) != WIREBIRD_OK)
    return pause();
  state_ = state::asking;
}

void reader::on_outcome(const outcome& result) {
  if (state_ != state::asking) return;
  state_ = state::paused;
  if (context_.is_draining) return;
  if (result.status == WIREBIRD_OK) is_patient_ = true;
  on_response(result);
}

void reader::pull_from(std::string_view stream, std::string_view consumer) {
  pull_subject_.assign(context_.settings.jetstream_prefix).append(".CONSUMER.MSG.NEXT.");
  pull_subject_.append(stream).append(1, '.').append(consumer);
  state_ = state::pulling;
  has_heard_ = false;
  set_deadline(clock::now() + silence_period);
  pull_if_due();
}

void reader::pull_if_due() {
  WIREBIRD_ASSERT(wanted_ <= batch_);
  if (state_ != state::pulling || wanted_ > batch_ / 2 || context_.is_draining) return;
  append_number(reply_.assign(inbox_), ++last_pull_);
  append_number(body_.assign(R"({"batch":)"), batch_ - wanted_);
  append_number(body_.append(R"(,"expires":)"), nanoseconds_of(lifetime_));
  // The server wants two heartbeats within a lifetime. A shorter pull shows its own end instead.
  if (lifetime_ >= 2 * heartbeat_interval)
    append_number(body_.append(R"(,"idle_heartbeat":)"), nanoseconds_of(heartbeat_interval));
  // It leaves with the acknowledgement of the present message, or with the next poll.
  const wirebird_status status = context_.transport.send(
      {pull_subject_, reply_, {}, body_.append(1, '}')}, call_transport::output::pull, true);
  if (status == WIREBIRD_OK)
    wanted_ = batch_;
  else if (wanted_ == 0)
    pause();
}

bool reader::take(const protocol::message_view& message) {
  const bool was_set_aside = set_aside_ > 0;
  if (was_set_aside) --set_aside_;
  if (state_ == state::stopped) return false;
  // A stored message has a reply subject, and may have any headers.
  if (message.reply.empty()) {
    if (message.subject.starts_with(inbox_)) on_status(status_in(message.headers), message);
    return false;
  }
  has_heard_ = is_patient_ = true;
  if (!accepts(message, was_set_aside)) return false;
  if (wanted_ > 0) --wanted_;
  pull_if_due();
  return true;
}

void reader::on_status(int status, const protocol::message_view& message) {
  if (state_ != state::pulling || context_.is_draining ||
      number_in(message.subject.substr(inbox_.size())) <= forgotten_pull_)
    return;
  const std::string_view description = protocol::headers(message.headers).description();
  if (status == status_heartbeat || status == status_expired) {
    has_heard_ = is_patient_ = true;
    if (status == status_expired) {
      const std::string_view unserved = header_in(message.headers, "Nats-Pending-Messages");
      wanted_ -= unserved.empty() ? wanted_ : std::min(wanted_, number_in(unserved));
    }
    on_idle();
    return pull_if_due();
  }
  forget_pulls();
  if (adopts_limit(description)) return pull_if_due();
  if (status != status_bad_request && !description.contains("push based") &&
      !description.contains("Exceeded MaxRequest"))
    return recover();
  outcome refused{.message = message};
  read_reply(refused);
  stop(refused);
}

bool reader::adopts_limit(std::string_view description) noexcept {
  constexpr std::string_view batch_limit = "Exceeded MaxRequestBatch of ";
  if (description.starts_with(batch_limit)) {
    const std::uint64_t most = number_in(description.substr(batch_limit.size()));
    if (most == 0 || most >= batch_) return false;
    batch_ = static_cast<std::uint32_t>(most);
    return true;
  }
  if (!description.starts_with("Exceeded MaxRequestExpires") || lifetime_ <= pull_lifetime_min)
    return false;
  lifetime_ /= 2;
  return true;
}

bool reader::take_error(std::string_view text) {
  const bool is_about_pull = is_about_publish(text) && !pull_subject_.empty();
  if (state_ == state::stopped ||
      !names_subject(text, is_about_pull ? pull_subject_ : inbox_ + '*'))
    return false;
  stop({.status = WIREBIRD_DENIED, .reason = refusal(text).what()});
  return true;
}

}  // namespace wirebird::client
