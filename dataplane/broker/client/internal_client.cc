#include "dataplane/broker/client/mqtt_host.hh"
#include "protocol/mqtt/jetstream.hh"

#include <cstring>

namespace wirebird::broker {

namespace {

/// The limits of the module's own clients have been applied already.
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

/// The connection of this client is a pair of buffers. Bytes move only in a continuation, which
/// ends at the deadline of the iteration.
class internal_client final : public local_client, private stream::connection {
 public:
  internal_client(mqtt_host& host, account_state& in, listener& receiver) noexcept
      : connection(host.with.flow.memory), host_(host), account_(in), listener_(receiver) {}

  bool connect() override {
    if (is_closed_ || host_.with.is_shut_down || account_.defined == nullptr) return false;
    if (session_ != nullptr) return true;
    session_ = static_cast<client_session*>(host_.with.connect(*this, account_.name, host_.now));
    if (session_ == nullptr) return false;
    session_->set_limits(internal_limits);
    host_.with.flow.batch.guard.call(&listener_)->on_connected();
    return true;
  }
  void publish(const internal_message& message, const std::optional<std::string>& queues) override {
    if (auto outgoing = connect() ? host_.publication_of(message) : std::nullopt)
      session_->publish_checked(*outgoing, {queues}, host_.now);
  }
  void send(const internal_message& message) override {
    if (!connect()) return;
    const auto header_size = static_cast<std::uint32_t>(message.headers.size());
    append(protocol::publish_op{
        .subject = message.subject,
        .reply = message.reply,
        .header_size = header_size,
        .total_size = header_size + static_cast<std::uint32_t>(message.payload.size()),
        .has_headers = header_size != 0});
    unsent_.append(message.headers).append(message.payload).append("\r\n");
  }
  void subscribe(std::string_view subject, std::uint64_t sid, std::string_view queue) override {
    if (connect()) append(protocol::subscribe_op{subject, queue, std::to_string(sid)});
  }
  void unsubscribe(std::uint64_t sid) override {
    if (session_ != nullptr) append(protocol::unsubscribe_op{std::to_string(sid)});
  }
  std::size_t unsent_bytes() const noexcept override { return unsent_.size() - sent_bytes_; }

 private:
  void flush(instant) override {
    stream::send_queue& out = output();
    if (out.empty()) return;
    const std::size_t before = received_.size();
    received_.resize(before + out.size());
    out.read(out.begin_position(),
             {reinterpret_cast<std::uint8_t*>(received_.data()) + before, out.size()});
    out.acknowledge(out.end_position());
    schedule();
  }
  void pause_reading() noexcept override { is_paused_ = true; }
  void resume_reading() noexcept override {
    is_paused_ = false;
    schedule();
  }
  void close(instant) override {
    is_closed_ = true;
    schedule();
  }
  void abort(instant now) override { close(now); }
  stream::pending_input pending() const noexcept override { return {.bytes = unsent_bytes()}; }
  endpoint remote() const noexcept override { return {}; }
  endpoint local() const noexcept override { return {}; }

  void append(const auto& operation) {
    const std::size_t before = unsent_.size();
    unsent_.resize(before + protocol::size_of(operation));
    protocol::write(unsent_.data() + before, operation);
    schedule();
  }
  void schedule() {
    if (!std::exchange(is_scheduled_, true)) host_.soon([this] { run(); });
  }

  /// perf/run mqtt_instructions counts this function by its name.
  [[gnu::noinline]] void run() {
    if (!received_.empty() && !is_closed_) read_received();
    is_scheduled_ = false;
    if (session_ == nullptr) return;
    offer_unsent();
    if (is_closed_) {
      std::exchange(session_, nullptr)->on_ended(stream::end_reason::closed_by_us, host_.now);
      output().clear();
      offered_.clear();
      unsent_.clear();
      received_.clear();
      sent_bytes_ = read_bytes_ = 0;
      is_closed_ = is_paused_ = false;
      listener_.on_disconnected();
    }
    compact_buffer(unsent_, sent_bytes_);
    compact_buffer(received_, read_bytes_);
    if (!received_.empty()) schedule();
  }

  /// A send queue has whole messages only.
  void read_received() {
    static constexpr protocol::limits any{UINT32_MAX / 2, internal_limits.max_payload};
    session_->on_progress(host_.now);
    protocol::parser parser(protocol::role::reads_server, any);
    std::string_view input = std::string_view(received_).substr(read_bytes_);
    read_bytes_ = received_.size();
    for (unsigned messages = 0; !input.empty();) {
      const protocol::event found = parser.next(input);
      if (found == protocol::event::message) {
        const protocol::message_op& line = parser.message();
        const std::string_view content = input.substr(0, line.total_size);
        listener_.on_message(protocol::mqtt::number_in(line.sid),
                             {line.subject, content.substr(line.header_size),
                              content.substr(0, line.header_size), line.reply});
        const std::size_t unread = input.size() - content.size() - 2;  // behind the CRLF
        if (++messages % stream::policy::untimed_steps == 0 && unread <= unread_bytes_max &&
            !host_.with.flow.tasks.has_time()) {
          read_bytes_ -= unread;
          break;
        }
      } else if (found != protocol::event::payload && found != protocol::event::need_more) {
        // The broker had no memory for a subscription, so deliveries would be missing.
        return session_->close(close_reason::storage_failure, host_.now);
      }
    }
  }

  void offer_unsent() {
    const std::size_t began = sent_bytes_;
    while (!is_paused_ && !is_closed_ && (unsent_bytes() > 0 || !offered_.empty())) {
      if (offered_.empty()) {
        if (sent_bytes_ > began && !host_.with.flow.tasks.has_time()) return schedule();
        const auto size = static_cast<std::uint32_t>(std::min(unsent_bytes(), offer_bytes_max));
        buffer* const block = host_.with.flow.memory.take(size);
        if (block == nullptr) return host_.after(memory_budget::retry_time, [this] { schedule(); });
        std::memcpy(block->bytes, unsent_.data() + sent_bytes_, size);
        offered_.push_back(slice(*block, block->bytes, size));
        sent_bytes_ += size;
      }
      session_->on_bytes(offered_, host_.now);
    }
  }

  mqtt_host& host_;
  account_state& account_;
  listener& listener_;
  client_session* session_ = nullptr;
  std::string unsent_;
  std::string received_;
  std::size_t sent_bytes_ = 0;  ///< at the front of `unsent_`
  std::size_t read_bytes_ = 0;  ///< at the front of `received_`
  slice_queue offered_;
  bool is_scheduled_ = false;
  bool is_paused_ = false;
  bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<local_client> mqtt_host::make_client(account_state& in,
                                                     local_client::listener& receiver) {
  return std::make_unique<internal_client>(*this, in, receiver);
}

}  // namespace wirebird::broker
