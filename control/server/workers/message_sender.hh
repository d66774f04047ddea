#pragma once

#include "protocol/client_protocol.hh"

#include <cstddef>
#include <string_view>

namespace wirebird::agent {

/// The sending half of a client of the broker.
class message_sender {
 public:
  /// Subscribes on this and all later connections.
  virtual void subscribe(std::string_view subject, std::string_view queue = {}) = 0;
  /// Queues a message. returns: false if it is too long, or if too much is queued.
  virtual bool publish(const protocol::message_view&) = 0;
  [[nodiscard]] virtual std::size_t queued_bytes() const noexcept = 0;

 protected:
  ~message_sender() = default;
};

}  // namespace wirebird::agent
