#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/stream/connection.hh"
#include "tests/simulator/network/timeline.hh"
#include "tests/simulator/options.hh"

namespace wirebird::simulator {

class node;
class simulation;

/// One TCP connection to a node, with the behaviours that clients of all protocols share. This
/// class itself keeps what it reads in `input`.
class client : protected actor, private stream::handler {
 public:
  client(simulation&, node&, const client_options&, std::uint16_t port);
  ~client() override = default;

  void send(std::string_view bytes);
  void stop_reading();
  void resume_reading();
  /// Sends the remaining output and a FIN. As with a kernel, later input provokes a reset.
  void close();
  void reset();

  [[nodiscard]] bool is_open() const {
    return connection_ != nullptr && !has_left_ && !was_closed_;
  }
  [[nodiscard]] const endpoint& local() const { return local_; }
  [[nodiscard]] bool is_open_at_server() const;
  /// Whether the server or the network has ended the connection first.
  [[nodiscard]] bool was_closed() const { return was_closed_; }
  /// returns: why the server has closed the connection, as /connz says it; empty: it has not.
  [[nodiscard]] std::string_view close_reason() const;
  [[nodiscard]] std::uint64_t sent_bytes() const { return sent_bytes_; }
  /// returns: the bytes that the server's TCP has acknowledged.
  [[nodiscard]] std::uint64_t acknowledged_bytes() const { return acknowledged_bytes_; }
  [[nodiscard]] std::uint64_t backlog() const { return sent_bytes_ - acknowledged_bytes_; }
  /// returns: the receive window that the server has advertised last.
  [[nodiscard]] std::uint64_t server_window() const {
    return is_open() ? connection_->facts().peer_window : 0;
  }
  /// returns: the end of its handshake or of its last stop_reading(); `never` during the latter.
  [[nodiscard]] instant reads_since() const { return reads_since_; }
  [[nodiscard]] bool keeps_last() const {
    return policy.policy == protocol::slow_consumer_policy::keep_last;
  }

  // For simulation::settle().
  /// Sends what the server answers only after all earlier input.
  virtual void flush() {}
  [[nodiscard]] virtual bool awaits_answer() const { return false; }
  /// Forgets the functions of the scenario, whose variables may be gone.
  virtual void drop_callbacks() {}

  node& home;
  const client_options options;
  const std::size_t number;
  const std::string user;
  const std::string account;
  auth::slow_consumer_rule policy;     ///< of its user, when it connects
  std::uint64_t bytes_per_second = 0;  ///< at which it reads; 0: unlimited
  bool blocks_in_writes = false;       ///< it reads nothing while its send buffer is full
  bool may_be_closed = false;          ///< otherwise an error or a close by the server is a failure
  /// Otherwise each message that it gets must be in the history.
  bool accepts_unrecorded = false;
  /// A later CONNECT has turned headers off, so messages may arrive with or without them.
  bool has_declined_headers = false;
  bool has_stopped_reading = false;  ///< at any time
  std::string input;                 ///< read and not parsed yet

 protected:
  static constexpr std::size_t send_buffer_bytes = std::size_t{128} * 1024;

  /// returns: the length of the operation at the front of `unparsed`; 0 if it is incomplete.
  virtual std::size_t parse(std::string_view /*unparsed*/) { return 0; }
  virtual void on_writable() {}
  /// Called once, when either side ends the connection.
  virtual void on_end() {}

  simulation& world_;

 private:
  void run(instant now) override;
  void on_bytes(slice_queue& unread, instant now) override;
  void on_end_of_stream(instant now) override;
  void on_progress(instant now) override;
  void on_ended(stream::end_reason, instant now) override;
  void on_closed_by_peer();
  [[nodiscard]] bool may_read() const;

  actor* machine_ = nullptr;
  stream::connection* connection_ = nullptr;
  endpoint local_;
  std::uint64_t sent_bytes_ = 0;
  std::uint64_t acknowledged_bytes_ = 0;
  instant next_read_{};
  instant reads_since_{};
  bool is_paused_ = false;
  bool has_left_ = false;
  bool was_closed_ = false;
};

}  // namespace wirebird::simulator
