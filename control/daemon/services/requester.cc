#include "control/daemon/services/requester.hh"

#include "control/process/own_log.hh"
#include "protocol/catalogue_inbox.hh"
#include "protocol/credentials/secret_file.hh"
#include "protocol/headers.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"
#include "protocol/local_inbox.hh"

#include <array>
#include <charconv>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

std::string secret_in(const std::string& file) {
  try {
    std::string secret = file.empty() ? "" : read_secret(file);
    if (const std::string note = note_on_spaces(file, secret); !note.empty())
      own_log().write("services: " + note);
    return secret;
  } catch (const std::runtime_error& failure) {
    own_log().write(std::string("services: ") + failure.what());
    return "";
  }
}

/// Every token of NATS begins with the encoding of `{"typ":"JWT","alg":"ed25519`.
bool is_nats_token(std::string_view text) noexcept {
  return text.starts_with("eyJ0eXAiOiJKV1QiLCJhbGciOiJlZDI1NTE5");
}

std::string login_of(const services_settings& settings) {
  protocol::json_object_writer text;
  text.add("name", std::string_view("wirebird-services"));
  text.add("verbose", false);
  text.add("protocol", std::int64_t{1});
  text.add("headers", true);
  text.add("no_responders", true);
  text.add_if_set("user", settings.user);
  text.add_if_set("pass", secret_in(settings.password_file));
  const std::string token = secret_in(settings.token_file);
  text.add_if_set("auth_token", token);
  if (is_nats_token(token)) text.add_if_set("jwt", token);
  return std::move(text).finish();
}

}  // namespace

requester::requester(const services_settings& settings, end_receiver tell_end)
    : login_(login_of(settings)),
      on_end_(std::move(tell_end)),
      max_control_line_(settings.max_control_line) {
  append_hex(inbox_, random_.next());
  inbox_ += '.';
  if (!settings.guards_loopback()) return;
  local_inbox_ = protocol::local_inbox_prefix;
  append_hex(local_inbox_, random_.next());
  local_inbox_ += '.';
}

requester::requester(std::uint64_t max_control_line, end_receiver tell_end)
    : on_end_(std::move(tell_end)),
      inbox_(protocol::catalogue_inbox_prefix),
      max_control_line_(max_control_line) {
  append_hex(inbox_, random_.next());
  inbox_ += '.';
}

requester::~requester() {
  if (broker_ == nullptr) return;
  // Its pending operations keep the client alive for a while.
  broker_->report_to({[](std::string_view) {}, [](std::string_view) {}, [] {}});
  open_.clear();
  std::exchange(broker_, nullptr)->end();
}

void requester::connect(broker_client::socket connected) {
  broker_ = std::make_shared<broker_client>(
      std::move(connected), [this](const broker_client::message& one) { on_message(one); });
  broker_client::user_events events{.on_info = [this](std::string_view text) { on_info(text); },
                                    .on_error = [this](std::string_view text) { on_error(text); },
                                    .on_end = [this] { on_end(); }};
  if (login_.empty()) {
    // Longer than a catalogue accepts, so that it can count such answers.
    broker_->accept_messages_up_to(2 * broker_client::request_bytes_max);
    broker_->report_to(std::move(events));
  } else {
    broker_->log_in(login_, std::move(events));
  }
  std::vector<std::string> inboxes{inbox_ + "*"};
  if (!local_inbox_.empty()) inboxes.push_back(local_inbox_ + "*");
  broker_->start(inboxes);
  broker_->when_taken([this] { is_logged_in_ = is_connected(); });
}

bool requester::fits(std::string_view subject, std::size_t bytes) const noexcept {
  constexpr std::size_t rest_of_line_max = 48;  // verb, ticket, two sizes, blanks
  return bytes <= max_payload_ &&
         subject.size() + inbox_.size() + rest_of_line_max <= max_control_line_;
}

requester::ticket requester::ask(std::string_view subject, std::string_view headers,
                                 std::string_view body, receiver receive) {
  if (!fits(subject, headers.size() + body.size())) return 0;
  return send(inbox_, subject, headers, body, std::move(receive));
}

requester::ticket requester::ask_this_machine(std::string_view subject, receiver receive) {
  // Its inbox is longer than the usual one by at most that prefix.
  if (!fits(std::string(protocol::local_inbox_prefix).append(subject), 0)) return 0;
  return send(local_inbox_, subject, "", "", std::move(receive));
}

requester::ticket requester::send(std::string reply, std::string_view subject,
                                  std::string_view headers, std::string_view body,
                                  receiver receive) {
  if (!is_logged_in_) return 0;
  const ticket made = random_.next();
  append_hex(reply, made);
  if (!broker_->publish(subject, headers, body, reply)) return 0;
  open_.emplace(made, open_request{std::string(subject), std::move(reply), std::move(receive)});
  return made;
}

void requester::on_message(const broker_client::message& one) {
  const std::string_view digits = one.subject.substr(one.subject.rfind('.') + 1);
  ticket which = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), which, 16);
  // The ticket of a request to this machine must not count when it arrives in the other inbox.
  if (const auto found = open_.find(which);
      found == open_.end() || found->second.reply != one.subject)
    return;
  if (one.body.empty() && protocol::headers(one.headers).status() == "503")
    tell(which, {outcome::no_responders});
  else
    tell(which, {outcome::answered, one.headers, one.body});
}

void requester::on_info(std::string_view text) {
  const std::array<protocol::json_member, 2> members{
      {{"max_payload", &max_payload_}, {"ldm", &is_leaving_}}};
  static_cast<void>(protocol::read_json_object(text, members));
}

void requester::on_error(std::string_view text) {
  constexpr std::string_view refusal = "Permissions Violation for Publish to \"";
  if (text.starts_with(refusal)) {
    text.remove_prefix(refusal.size());
    fail(text.substr(0, text.rfind('"')), outcome::forbidden);
    return;
  }
  // Every other error ends the connection or takes the inbox away.
  error_ = text;
  broker_->end();
}

void requester::on_end() {
  broker_.reset();
  const bool was_logged_in = std::exchange(is_logged_in_, false);
  fail("", outcome::lost);
  on_end_(was_logged_in, std::exchange(error_, {}));
}

void requester::tell(ticket which, const answer& what) {
  const auto found = open_.find(which);
  if (found == open_.end()) return;
  const receiver receive = found->second.receive;  // it may forget its request
  receive(what);
}

void requester::fail(std::string_view subject, outcome why) {
  std::vector<ticket> failed;
  for (const auto& [which, each] : open_)
    if (subject.empty() || each.subject == subject) failed.push_back(which);
  for (const ticket each : failed) tell(each, {why});
}

}  // namespace wirebird::control
