#include "dataplane/broker/mqtt/internal_client.hh"

#include "dataplane/broker/client/client_session.hh"

#include <cstring>

namespace wirebird::broker {

namespace {

/// The limits of the MQTT client have been applied already.
constexpr protocol::limits internal_limits{control_line_bytes_max, 999'999'999};
/// A buffer that is empty keeps no more memory than this.
constexpr std::size_t idle_buffer_bytes = 64 * 1024;
/// Bytes that the session gets between two readings of the clock.
constexpr std::size_t offer_bytes_max = 8 * 1024;
/// No publisher waits for this client, so a larger backlog is read even after the deadline.
constexpr std::size_t unread_bytes_max = 1024 * 1024;

/// Moves the rest of a buffer to its front, so seldom that the cost for each byte is constant.
void compact_buffer(std::string& bytes, std::size_t& done) {
  if (done >= bytes.size() / 2) bytes.erase(0, std::exchange(done, 0));
  if (bytes.empty() && bytes.capacity() > idle_buffer_bytes) bytes.shrink_to_fit();
}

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
    sent_bytes_ = read_bytes_ = 0;
    is_closed_ = is_paused_ = false;
    on_disconnected();
  }
  compact_buffer(unsent_, sent_bytes_);
  compact_buffer(received_, read_bytes_);
  if (!received_.empty()) schedule();
}

/// A send queue has whole messages only.
void internal_client::read_received() {
  static constexpr protocol::limits any{UINT32_MAX / 2, internal_limits.max_payload};
  session_->on_progress(context_.now);
  protocol::parser parser(protocol::role::reads_server, any);
  std::string_view input = std::string_view(received_).substr(read_bytes_);
  read_bytes_ = received_.size();
  for (unsigned messages = 0; !input.empty();) {
    const protocol::event found = parser.next(input);
    if (found == protocol::event::message) {
      const protocol::message_op& line = parser.message();
      const std::string_view content = input.substr(0, line.total_size);
      on_message(mqtt::number_in(line.sid), {line.subject, content.substr(line.header_size),
                                             content.substr(0, line.header_size), line.reply});
      const std::size_t unread = input.size() - content.size() - 2;  // behind the CRLF
      if (++messages % stream::policy::untimed_steps == 0 && unread <= unread_bytes_max &&
          !context_.state.tasks.has_time()) {
        read_bytes_ -= unread;
        break;
      }
    } else if (found != protocol::event::payload && found != protocol::event::need_more) {
      // The broker had no memory for a subscription, so deliveries would be missing.
      session_->close(close_reason::storage_failure, context_.now);
      break;
    }
  }
}

void internal_client::offer_unsent() {
  const std::size_t began = sent_bytes_;
  while (!is_paused_ && !is_closed_ && (unsent_bytes() > 0 || !offered_.empty())) {
    if (offered_.empty()) {
      if (sent_bytes_ > began && !context_.state.tasks.has_time()) return schedule();
      const auto size = static_cast<std::uint32_t>(std::min(unsent_bytes(), offer_bytes_max));
      buffer* const block = context_.state.memory.take(size);
      if (block == nullptr) {
        context_.after(memory_budget::retry_time, [this] { schedule(); });
        break;
      }
      std::memcpy(block->bytes, unsent_.data() + sent_bytes_, size);
      offered_.push_back(slice(*block, block->bytes, size));
      sent_bytes_ += size;
    }
    session_->on_bytes(offered_, context_.now);
  }
}

}  // namespace wirebird::broker
