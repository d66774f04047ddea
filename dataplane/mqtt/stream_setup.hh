#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// Creates the streams that an account lacks, and converts the sessions and retained messages of
/// old nats-servers as later releases do. Other workers and servers may do the same at the same
/// time.
class stream_setup {
 public:
  explicit stream_setup(mqtt_store& store) noexcept : store_(store) {}

  /// Calls the handler at once if the streams are known to exist.
  void ensure(response_handler);
  void check_again() noexcept { is_ready_ = false; }
  /// nats-server 2.15 allows 1000 consumers in a stream without a limit of its own. If the stream
  /// has reached that number, it gets a very high limit. A limit of the account still applies.
  void lift_default_consumer_limit(const stream_names&, const continuation& done);
  /// Of the subjects of session records. requires: ensure() has succeeded.
  [[nodiscard]] const std::string& session_prefix() const noexcept { return session_prefix_; }

 private:
  void look_up(std::size_t index);
  void create(std::size_t index, std::size_t replicas_max = SIZE_MAX);
  void on_stream(std::size_t index, const api_response&);
  void check_replicas(std::size_t index, std::uint64_t replicas);
  void list_old_sessions(std::size_t offset);
  void move_next_session();
  void update_retained(const std::string& configuration, bool is_converted);
  void convert_next(const std::string& configuration);
  void finish(const api_response&);

  mqtt_store& store_;
  std::vector<response_handler> waiting_;
  std::vector<std::string> old_sessions_;  ///< names of streams that hold one session each
  std::string session_prefix_;
  std::size_t checked_streams_ = 0;  ///< by check_replicas(), which warns only once
  bool is_ready_ = false;
  bool was_ready_ = false;
};

}  // namespace wirebird::mqtt
