#pragma once

#include "control/server/workers/order_outcome.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"
#include "protocol/plane/messages.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// wirebird's end of the link to one wirebird-control. It checks each packet, decodes it once,
/// calls the handler and sends the handler's answer. It never waits: answers that the socket does
/// not accept stay in a bounded queue; with the queue full, it drops and counts them. Main thread.
class control_connection {
 public:
  /// Carries out one message of control. returns: the answer; nothing if the message needs none.
  using order_handler =
      std::function<std::optional<order_outcome>(const protocol::plane::from_control&)>;

  /// Takes ownership of `descriptor`, a connected seqpacket socket. `state`: what the previous
  /// control had kept.
  control_connection(int descriptor, order_handler, std::string state, instant now);
  control_connection(const control_connection&) = delete;
  control_connection& operator=(const control_connection&) = delete;

  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }
  /// Sends `plane::hello` with its descriptors. returns: whether it was sent.
  [[nodiscard]] bool send_hello(std::span<const int> descriptors);
  /// Reads the messages that have arrived, up to a limit. returns: false when control has ended.
  [[nodiscard]] bool receive(instant now);
  /// returns: the IDs of the reload requests since the last call, for answer().
  [[nodiscard]] std::vector<std::uint32_t> take_reloads() {
    return std::exchange(open_reloads_, {});
  }
  void answer(std::uint32_t id, const order_outcome&);
  /// Sends queued answers. returns: whether the queue is empty.
  bool flush();
  /// Sends an event after all queued answers. returns: whether it was sent; if not, no byte of it
  /// was.
  [[nodiscard]] bool tell(std::string_view packet);

  /// Whether control serves pages.
  [[nodiscard]] bool is_ready() const noexcept { return ready_; }
  /// Control answers requests to this server.
  [[nodiscard]] bool serves_requests() const noexcept { return serves_requests_; }
  /// The server is about to end. Control confirms that the system account knows it.
  void announce_end() { send(protocol::plane::encode(protocol::plane::ending{})); }
  [[nodiscard]] bool has_told_end() const noexcept { return has_told_end_; }
  /// When the last valid message arrived.
  [[nodiscard]] instant heard_at() const noexcept { return heard_at_; }
  /// The state that this control keeps for the next one.
  [[nodiscard]] const std::string& state() const noexcept { return state_; }
  /// Packets that were malformed or of a type that control must not send.
  [[nodiscard]] std::uint64_t rejected() const noexcept { return rejected_; }
  /// Answers dropped because the queue was full.
  [[nodiscard]] std::uint64_t unsent() const noexcept { return unsent_; }

 private:
  void take(std::span<const char> packet, instant now);
  void send(std::string packet);
  [[nodiscard]] bool send_now(std::string_view packet) const;

  owned_descriptor descriptor_;
  order_handler handler_;
  std::string state_;
  instant heard_at_;
  bool ready_ = false;
  bool serves_requests_ = false;
  bool has_told_end_ = false;
  std::deque<std::string> unanswered_;  ///< answers that the socket has not accepted
  std::size_t unanswered_bytes_ = 0;
  std::vector<std::uint32_t> open_reloads_;
  std::uint64_t rejected_ = 0;
  std::uint64_t unsent_ = 0;
};

}  // namespace wirebird::agent
