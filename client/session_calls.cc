// How a session carries calls, consumers and watches.
#include "client/dispatcher.hh"
#include "client/session.hh"

#include <algorithm>
#include <utility>

namespace wirebird::client {

dispatcher& session::calls() {
  if (!calls_)
    calls_ = std::make_unique<dispatcher>(static_cast<call_transport&>(*this), settings_);
  return *calls_;
}

wirebird_status session::send(const protocol::message_view& message, output kind,
                              bool more_follows) {
  if (message.headers.size() + message.body.size() > max_payload())
    throw payload_failure(max_payload());
  const bool defers =
      more_follows && kind != output::pull && is_linked() && link_->io().is_all_deferred();
  const unconfirmed before = unconfirmed_;
  const wirebird_status status = publish(message, more_follows);
  if (kind == output::request) unconfirmed_ = std::max(before, unconfirmed::requests);
  if (defers) link_->io().defer();
  return status;
}

wirebird_status session::link_status() const noexcept {
  if (is_linked()) return WIREBIRD_OK;
  return state_ == state::closed ? WIREBIRD_CLOSED : WIREBIRD_DISCONNECTED;
}

bool session::take_other_output() noexcept {
  if (unconfirmed_ != unconfirmed::messages) return false;
  unconfirmed_ = unconfirmed::requests;
  return true;
}

void session::report_error(std::string_view text) {
  keep_error(refusal(text));
}

std::uint64_t session::open_call_inbox(std::string_view subject) {
  if (call_inbox_id_ == 0) call_inbox_id_ = ++last_id_;
  call_inbox_line_.clear();
  protocol::append_subscribe(call_inbox_line_, subject, {}, call_inbox_id_);
  send_subscribe(call_inbox_line_, subscription_kind::inbox);
  return call_inbox_id_;
}

void session::close_call_inbox() {
  call_inbox_line_.clear();
  send_unsubscribe(unsubscribe_line(call_inbox_id_));
}

std::uint64_t session::open_reader_inbox(std::string_view subject) {
  return add_subscription(subject, {}, subscription_kind::inbox, 0);
}

void session::close_reader_inbox(std::uint64_t id) {
  static_cast<void>(unsubscribe(id));
}

}  // namespace wirebird::client
