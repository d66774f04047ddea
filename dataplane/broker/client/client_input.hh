#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/input/gathering_parser.hh"
#include "protocol/limits.hh"
#include "protocol/parser.hh"

#include <string_view>

namespace wirebird::broker {

class client_session;

/// Turns the received bytes of one client into operations of its session. Lives in the session.
class client_input {
 public:
  explicit client_input(const protocol::limits& limits) noexcept
      : input_(protocol::role::reads_client, limits) {}

  /// Reads up to the end of the input, or until the session stops reading. `piece`: the memory in
  /// which the input lies.
  void parse(client_session&, const slice& piece, std::string_view& input, instant now);

  void set_limits(const protocol::limits& limits) noexcept { input_.parser().set_limits(limits); }
  [[nodiscard]] const protocol::limits& limits() const noexcept {
    return input_.parser().enforced();
  }
  /// Nothing of an unfinished operation has arrived.
  [[nodiscard]] bool is_idle() const noexcept {
    return !input_.has_message() && input_.parser().at_boundary();
  }
  /// The same, and no line buffer is lent: whole messages can be read in place.
  [[nodiscard]] bool is_at_boundary() const noexcept {
    return !input_.has_message() && input_.is_at_boundary();
  }
  /// For a dialect, which has its own parser.
  [[nodiscard]] partial_input& partial() noexcept { return input_.partial(); }
  /// Frees the memory of unfinished input. requires: the session is closed, and not within parse().
  void release(publisher& owner) noexcept { input_.release(owner); }

 private:
  /// returns: whether to continue with this input.
  [[nodiscard]] bool take_event(client_session&, protocol::event, instant now);
  void begin_message(client_session&, instant now);
  [[nodiscard]] bool gather(client_session&, const slice& piece, std::string_view& input,
                            instant now);
  void fail(client_session&, protocol::protocol_error, instant now);

  gathering_parser<protocol::parser> input_;
};

}  // namespace wirebird::broker
