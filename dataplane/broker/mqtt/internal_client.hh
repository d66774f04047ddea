#pragma once

#include "dataplane/broker/mqtt/mqtt_context.hh"
#include "dataplane/stream/connection.hh"

namespace wirebird::broker {

struct internal_message {
  std::string_view subject;
  std::string_view payload{};
  std::string_view headers{};
  std::string_view reply{};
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
  /// Connects if necessary. returns: null if the account or the server has ended.
  [[nodiscard]] client_session* session();
  [[nodiscard]] account_state& account() const noexcept { return account_; }
  [[nodiscard]] mqtt_context& context() const noexcept { return context_; }

 protected:
  internal_client(mqtt_context& shared, account_state& in) noexcept
      : connection(shared.state.memory), context_(shared), account_(in) {}
  ~internal_client() = default;

  [[nodiscard]] std::size_t unsent_bytes() const noexcept { return unsent_.size() - sent_bytes_; }

  virtual void on_connected() = 0;
  virtual void on_message(std::uint64_t sid, const internal_message&) = 0;
  /// The subscriptions are lost.
  virtual void on_disconnected() = 0;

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
