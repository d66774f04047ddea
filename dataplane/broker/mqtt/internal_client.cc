#include "dataplane/broker/mqtt/internal_client.hh"

#include "dataplane/broker/client/client_session.hh"

#include <cstring>

namespace wirebird::broker {

namespace {

/// The limits of the MQTT client have been applied already.
constexpr protocol::limits internal_limits{control_line_bytes_max, 999'999'999};
/// A buffer that is empty keeps no more memory than this.
constexpr std::size_t idle_buffer_bytes = 64 * 1024;

void append_client_operation(std::string& out, const auto& operation) {
  const std::size_t before = out.size();
  out.resize(before + protocol::size_of(operation));
  protocol::write(out.data() + before, operation);
}

}  // namespace

client_session* internal_client::session() {
  if (is_closed_ || context_.state.is_shut_down || account_.defined == nullptr) return nullptr;
  if (session_ != nullptr) return session_;
  session_ = context_.connect(*this, account_.name, context_.now);
  if (session_ == nullptr) return nullptr;
  session_->set_limits(internal_limits);
  on_connected();
  return session_;
}

void internal_client::send(const internal_message& message) {
  if (session() == nullptr) return;
  append_client_operation(
      unsent_,
      protocol::publish_op{
          .subject = message.subject,
          .reply = message.reply,
          .header_size = static_cast<std::uint32_t>(message.headers.size()),
          .total_size = static_cast<std::uint32_t>(message.headers.size() + message.payload.size()),
          .has_headers = !message.headers.empty()});
  unsent_.append(message.headers).append(message.payload).append("\r\n");
  schedule();
}

void internal_client::subscribe(std::string_view subject, std::uint64_t sid,
                                std::string_view queue) {
  if (session() == nullptr) return;
  append_client_operation(unsent_, protocol::subscribe_op{subject, queue, std::to_string(sid)});
  schedule();
}

void internal_client::unsubscribe(std::uint64_t sid) {
  if (session_ == nullptr) return;
  append_client_operation(unsent_, protocol::unsubscribe_op{std::to_string(sid)});
  schedule();
}

void internal_client::flush(instant) {
  stream::send_queue& out = output();
  if (out.empty()) return;
  const std::size_t before = received_.size();
  received_.resize(before + out.size());
  out.read(out.begin_position(),
           {reinterpret_cast<std::uint8_t*>(received_.data()) + before, out.size()});
  out.acknowledge(out.end_position());
  schedule();
}

void internal_client::resume_reading() noexcept {
  is_paused_ = false;
  schedule();
}

void internal_client::close(instant) {
  is_closed_ = true;
  schedule();
}

void internal_client::schedule() {
  if (!std::exchange(is_scheduled_, true)) context_.soon([this] { run(); });
}

void internal_client::run() {
  if (!received_.empty() && !is_closed_) read_received();
  is_scheduled_ = false;
  if (session_ == nullptr) return;
  offer_unsent();
  if (is_closed_) {
    std::exchange(session_, nullptr)->on_ended(stream::end_reason::closed_by_us, context_.now);
    output().clear();
    offered_.clear();
    unsent_.clear();
    received_.clear();
    is_closed_ = is_paused_ = false;
    on_disconnected();
  }
  for (std::string* const each : {&unsent_, &received_})
    if (each->empty() && each->capacity() > idle_buffer_bytes) each->shrink_to_fit();
}

/// A send queue has whole messages only.
void internal_client::read_received() {
  static constexpr protocol::limits any{UINT32_MAX / 2, internal_limits.max_payload};
  session_->on_progress(context_.now);
  protocol::parser parser(protocol::role::reads_server, any);
  for (std::string_view input = received_; !input.empty();) {
    const protocol::event found = parser.next(input);
    if (found == protocol::event::message) {
      const protocol::message_op& line = parser.message();
      const std::string_view content = input.substr(0, line.total_size);
      on_message(mqtt::number_in(line.sid), {line.subject, content.substr(line.header_size),
                                             content.substr(0, line.header_size), line.reply});
    } else if (found != protocol::event::payload && found != protocol::event::need_more) {
      // The broker had no memory for a subscription, so deliveries would be missing.
      session_->close(close_reason::storage_failure, context_.now);
      break;
    }
  }
  received_.clear();
}

void internal_client::offer_unsent() {
  std::size_t done = 0;
  while (!is_paused_ && !is_closed_ && (done < unsent_.size() || !offered_.empty())) {
    if (offered_.empty()) {
      const auto size = static_cast<std::uint32_t>(
          std::min<std::size_t>(unsent_.size() - done, arena::block_bytes_max));
      buffer* const block = context_.state.memory.take(size);
      if (block == nullptr) {
        context_.after(memory_budget::retry_time, [this] { schedule(); });
        break;
      }
      std::memcpy(block->bytes, unsent_.data() + done, size);
      offered_.push_back(slice(*block, block->bytes, size));
      done += size;
    }
    session_->on_bytes(offered_, context_.now);
  }
  unsent_.erase(0, done);
}

}  // namespace wirebird::broker
