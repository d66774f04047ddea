#pragma once

#include "dataplane/broker/mqtt/mqtt_context.hh"
#include "dataplane/stream/connection.hh"

namespace wirebird::broker {

struct internal_message {
  std::string_view subject;
  std::string_view payload{};
  std::string_view headers{};
  std::string_view reply{};
  std::string_view tag{};  ///< empty unless it has come through a peer_channel
};
using message_handler = std::function<void(const internal_message&)>;

/// An internal_message that owns its texts.
struct kept_message {
  explicit kept_message(const internal_message& of)
      : subject(of.subject), payload(of.payload), headers(of.headers), reply(of.reply) {}

  [[nodiscard]] internal_message view() const noexcept {
    return {subject, payload, headers, reply};
  }
  /// returns: about its memory in a container.
  [[nodiscard]] std::size_t bytes() const noexcept {
    return 320 + subject.size() + payload.size() + headers.size() + reply.size();
  }

  std::string subject, payload, headers, reply;
};

/// A NATS client within the worker, whose connection is a pair of buffers. Mappings, imports, links
/// and `no responders` apply to it as to any client, so it reaches JetStream wherever that runs.
/// Bytes move only in a continuation, so its functions may be called at any time. A continuation
/// ends at the deadline of the iteration.
class internal_client : private stream::connection {
 public:
  /// Does nothing if the account or the server has ended.
  void send(const internal_message&);
  void subscribe(std::string_view subject, std::uint64_t sid, std::string_view queue = {});
  void unsubscribe(std::uint64_t sid);
  /// Goes on when all workers know what this client has subscribed to and sent so far.
  void after_other_workers(const continuation& next) {
    context_.soon([this, next] { context_.after_other_workers(next); });
  }
  /// Connects if necessary. returns: null if the account or the server has ended.
  [[nodiscard]] client_session* session();
  [[nodiscard]] account_state& account() const noexcept { return account_; }
  [[nodiscard]] mqtt_context& context() const noexcept { return context_; }

 protected:
  internal_client(mqtt_context& shared, account_state& in) noexcept
      : connection(shared.state.memory), context_(shared), account_(in) {}
  ~internal_client() = default;

  [[nodiscard]] std::size_t unsent_bytes() const noexcept { return unsent_.size() - sent_bytes_; }

  virtual void on_connected() {}
  virtual void on_message(std::uint64_t /*sid*/, const internal_message&) {}
  /// The subscriptions are lost.
  virtual void on_disconnected() {}

 private:
  void flush(instant) override;
  void pause_reading() noexcept override { is_paused_ = true; }
  void resume_reading() noexcept override;
  void close(instant) override;
  void abort(instant now) override { close(now); }
  [[nodiscard]] stream::pending_input pending() const noexcept override {
    return {.bytes = unsent_bytes()};
  }
  [[nodiscard]] endpoint remote() const noexcept override { return {}; }
  [[nodiscard]] endpoint local() const noexcept override { return {}; }

  void schedule();
  void run();
  void read_received();
  void offer_unsent();

  mqtt_context& context_;
  account_state& account_;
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

}  // namespace wirebird::broker
