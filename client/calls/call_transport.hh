#pragma once

#include "client/include/wirebird.h"
#include "protocol/client_protocol.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::client {

/// What calls, consumers and watches need of their session. No function waits or reads input.
class call_transport {
 public:
  enum class output : std::uint8_t {
    request,  ///< of a call
    pull,
    other,
  };

  /// As session::publish(). With `more_follows`, the message also waits while input is at hand,
  /// unless it is a pull. Throws a failure for a message that the server would refuse.
  [[nodiscard]] virtual wirebird_status send(const protocol::message_view&, output,
                                             bool more_follows) = 0;
  /// What send() would return for a lack of a server, or WIREBIRD_OK.
  [[nodiscard]] virtual wirebird_status link_status() const noexcept = 0;
  [[nodiscard]] virtual bool is_migrating() const noexcept = 0;
  /// Whether output waits for the end of a migration, so that a PING would overtake it.
  [[nodiscard]] virtual bool is_holding() const noexcept = 0;
  /// Sends a PING. returns: its number. requires: link_status() is WIREBIRD_OK.
  [[nodiscard]] virtual std::uint64_t ping() = 0;
  [[nodiscard]] virtual bool is_answered(std::uint64_t ping) const noexcept = 0;
  /// Whether a message other than a call's request has been sent since this was last asked, and
  /// may yet cause an error.
  [[nodiscard]] virtual bool take_other_output() noexcept = 0;
  /// Has the application told of an -ERR that concerns no call.
  virtual void report_error(std::string_view text) = 0;

  /// Subscribes for the replies of all calls. The subscription is not one of the application's, and
  /// a drain leaves it open. returns: its ID, which is the same each time.
  [[nodiscard]] virtual std::uint64_t open_call_inbox(std::string_view subject) = 0;
  virtual void close_call_inbox() = 0;
  /// Subscribes for the messages of a consumer. returns: the ID.
  [[nodiscard]] virtual std::uint64_t open_reader_inbox(std::string_view subject) = 0;
  virtual void close_reader_inbox(std::uint64_t id) = 0;

 protected:
  call_transport() = default;
  ~call_transport() = default;
};

}  // namespace wirebird::client
