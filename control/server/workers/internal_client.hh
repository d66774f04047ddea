#pragma once

#include "control/os/event_loop.hh"
#include "control/server/workers/message_sender.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/client_protocol.hh"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::worker {
struct worker;
}

namespace wirebird::agent {

/// A client of the broker for a thread of this process. It has no login and no limits, no endpoint
/// lists it, it does not receive its own messages, and its requests without a responder get a 503.
/// It talks to the first worker through a socket pair and reconnects when that ends. It never
/// blocks. The loop's thread.
class internal_client final : public message_sender {
 public:
  /// The views are valid during the call, which may publish.
  using receiver = std::function<void(const protocol::message_view&)>;

  /// requires: the server has a configuration file, so that the worker has its `http`. The worker
  /// outlives this object. Messages of more than 2 MiB are ignored.
  internal_client(event_loop&, worker::worker& first, std::string account, receiver);
  internal_client(const internal_client&) = delete;
  internal_client& operator=(const internal_client&) = delete;

  void subscribe(std::string_view subject, std::string_view queue = {}) override;
  /// The message waits for flush().
  bool publish(const protocol::message_view&) override;
  /// Connects if necessary, and writes as much as the socket takes. Call it in each turn.
  void flush();
  [[nodiscard]] std::size_t queued_bytes() const noexcept override {
    return output_.size() - written_;
  }

  static constexpr std::size_t queued_bytes_max = 16 * 1024 * 1024;

 private:
  void connect();
  void receive();
  void write();
  void disconnect();
  void notify();

  event_loop& loop_;
  worker::worker& worker_;
  std::string account_;
  receiver on_message_;
  std::string subscriptions_;  ///< their SUB lines
  std::size_t sids_ = 0;
  owned_descriptor socket_;
  descriptor_watch watch_{loop_, -1, [this] { receive(); }};
  instant retry_at_{};
  std::optional<protocol::server_reader> reader_;
  std::vector<char> input_;
  std::string output_;
  std::size_t written_ = 0;  ///< of `output_`
};

}  // namespace wirebird::agent
